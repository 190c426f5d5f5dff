// Services for the benchmark of the proxy. They count requests by path; GET /counts returns and resets the counts.
// GET /trouble/on closes the port of the service 'dead', and lets the service 'slow' take five seconds.
// The port of the balancer passes each connection to the next of eight servers, which take 10 ms.
import http from 'node:http';
import net from 'node:net';
import { once } from 'node:events';

let counts = {};
let hasTrouble = false;

const accept = (name, millis, request, response) => {
  const answer = () => {
    counts[name] = (counts[name] ?? 0) + 1;
    response.writeHead(204).end();
  };
  request.resume().on('end', () => (millis > 0 ? setTimeout(answer, millis) : answer()));
};

const listen = async (server, port = 0) => {
  await once(server.listen({ port, host: '127.0.0.1', backlog: 4096 }), 'listening');
  return server.address().port;
};

const options = { keepAliveTimeout: 120_000 };
const dead = http.createServer(options, (request, response) => accept('dead', 0, request, response));
const servers = await Promise.all([...Array(8).keys()].map((number) =>
  listen(http.createServer(options, (request, response) => accept('server' + number, 10, request, response)))));
let turn = 0;
const balancer = net.createServer((client) => {
  const server = net.connect(servers[turn++ % servers.length], '127.0.0.1');
  client.on('error', () => server.destroy()).pipe(server).on('error', () => client.destroy()).pipe(client);
});
const ports = { dead: await listen(dead), balancer: await listen(balancer) };

const main = http.createServer(options, async (request, response) => {
  const name = request.url.slice(1);
  if (request.method === 'POST') {
    accept(name, name === 'slow' && hasTrouble ? 5000 : 0, request, response);
  }
  else if (name.startsWith('trouble/')) {
    hasTrouble = name === 'trouble/on';
    dead.close().closeAllConnections();
    if (!hasTrouble) {
      await listen(dead, ports.dead);
    }
    response.end('{}');
  }
  else {
    response.end(JSON.stringify(name === 'ports' ? ports : counts));
    counts = {};
  }
});
console.log('port ' + await listen(main));
