// Shows the actuator endpoints 'queues', 'queuedlq' and 'queuejobs', and acts through them. All values become text nodes, never markup.

const REFRESH = 2000;
const main = document.getElementById('main');
const status = document.getElementById('status');
let timer;
let page = 0;

/** Creates an element. Properties are set on it; children are nodes or text. */
function h(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

/** Replaces the content of an element, and keeps the focus if an element with the same id is back. */
function show(parent, ...children) {
  const focused = document.activeElement && document.activeElement.id;
  parent.replaceChildren(...children.flat(Infinity).filter(Boolean));
  const again = focused && document.getElementById(focused);
  if (again && again !== document.activeElement) {
    again.focus();
  }
}

function table(caption, columns, rows, empty) {
  if (rows.length === 0) {
    return h('p', { className: 'quiet' }, empty);
  }
  const head = columns.map((column) => h('th', { scope: 'col', className: column.startsWith('#') ? 'number' : '' }, column.replace('#', '')));
  const body = rows.map((row) => h('tr', {}, row.map((cell, index) => {
    const data = h('td', { className: columns[index].startsWith('#') ? 'number' : 'wrap' }, cell ?? '');
    // Narrow screens show the name of the column beside the value.
    data.dataset.column = columns[index].replace('#', '');
    return data;
  })));
  return h('div', { className: 'table' }, h('table', { ariaLabel: caption }, h('thead', {}, h('tr', {}, head)), h('tbody', {}, body)));
}

class Failure extends Error {

  constructor(code, problem) {
    super((problem.detail ?? 'The request failed with status ' + code + '.') + (problem.hint ? ' ' + problem.hint : ''));
    this.code = code;
    this.allowed = problem.allowed;
    this.isKnown = Boolean(problem.type);
  }

}

/** Calls another endpoint beside this page. */
async function call(path, method = 'GET', body) {
  const headers = { Accept: 'application/json' };
  const token = document.cookie.match(/(?:^|; )XSRF-TOKEN=([^;]+)/);
  if (method !== 'GET' && token) {
    headers['X-XSRF-TOKEN'] = decodeURIComponent(token[1]);
  }
  if (body) {
    headers['Content-Type'] = 'application/json';
  }
  const response = await fetch('../' + path, { method, headers, body: body && JSON.stringify(body) });
  if (response.redirected) {
    throw new Failure(401, {});
  }
  const text = await response.text();
  const json = text.startsWith('{') || text.startsWith('[') ? JSON.parse(text) : {};
  if (!response.ok) {
    throw new Failure(response.status, json);
  }
  return json;
}

function explain(error, endpoint) {
  if (!(error instanceof Failure)) {
    return 'This instance does not answer. Trying again.';
  }
  return {
    401: 'Please sign in again.',
    403: 'You may not do this. If you may, the page lacks a CSRF token; see the page Setup.',
    404: error.isKnown ? error.message : endpoint ? `The endpoint '${endpoint}' is not exposed. See the page Setup.` : 'This instance does not read this queue or partition.',
    405: `The endpoint '${endpoint}' is read-only. See the page Setup.`
  }[error.code] ?? error.message;
}

const count = new Intl.NumberFormat('en');
const number = (value) => count.format(value ?? 0);
const time = (text) => text ? new Date(text).toLocaleString() : '';

/** Seconds of a duration such as PT1H2M3.5S. */
function seconds(text) {
  const [, hours = 0, minutes = 0, rest = 0] = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(text) ?? [];
  return Number(hours) * 3600 + Number(minutes) * 60 + Number(rest);
}

/** PT1H2M3.5S becomes '1 h 2 min'. */
function duration(text) {
  const all = Math.floor(seconds(text));
  const named = [[Math.floor(all / 86400), 'd'], [Math.floor(all / 3600) % 24, 'h'], [Math.floor(all / 60) % 60, 'min'], [all % 60, 's']];
  return named.filter(([value]) => value > 0).slice(0, 2).map(([value, unit]) => value + ' ' + unit).join(' ') || '0 s';
}

/** A bar of parts, each with a class and a size. The label says the same in words. */
function bar(label, parts) {
  const total = parts.reduce((sum, part) => sum + part[1], 0) || 1;
  return h('div', { className: 'bar', role: 'img', ariaLabel: label, title: label }, parts.filter((part) => part[1] > 0).map(([kind, size]) => {
    const part = h('span', { className: kind });
    part.style.width = 100 * size / total + '%';
    return part;
  }));
}

function state(queue) {
  const kind = { RUNNING: 'good', PAUSED: 'wait', STARTING: 'wait' }[queue.state] ?? 'bad';
  return h('span', { className: kind }, queue.state.toLowerCase().replaceAll('_', ' '));
}

/** A field of a form. Choices are pairs of value and text. */
function field(label, choices, properties = {}) {
  const input = choices ? h('select', properties, choices.map(([value, text]) => h('option', { value }, text))) : h('input', properties);
  return [label, input];
}

const WHILE = [['', 'until I resume it'], ['5m', '5 minutes'], ['15m', '15 minutes'], ['1h', '1 hour'], ['8h', '8 hours']];

/** Asks for values in a dialog, which stays while the page behind it changes. */
function ask(title, button, fields = {}) {
  return new Promise((resolve) => {
    const inputs = Object.entries({ reason: field('Reason, for the audit log', null, { required: true }), ...fields }).map(([name, [label, input]]) => [name, label, input]);
    const dialog = h('dialog', { ariaLabel: title, onclose: () => {
      dialog.remove();
      resolve(dialog.returnValue === 'go' ? Object.fromEntries(inputs.map(([name, , input]) => [name, input.value.trim()]).filter((entry) => entry[1])) : null);
    } }, h('form', { onsubmit: (event) => {
      event.preventDefault();
      dialog.close('go');
    } }, h('p', {}, title), inputs.map(([, label, input]) => h('label', {}, label, input)),
      h('button', { className: 'go' }, button), h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel')));
    document.body.append(dialog);
    dialog.showModal();
  });
}

/** What is wrong with a queue, in sentences. */
function problems(queue) {
  const found = queue.findings.map((finding) => [
    finding.topic && `${finding.topic}${finding.partition === null ? '' : '-' + finding.partition}`,
    finding.offset === null ? null : 'offset ' + finding.offset, 'since ' + time(finding.since)].filter(Boolean).join(', ') + ': ' + finding.text);
  const errors = [['The queue stopped', queue.failure], ['Polling fails', queue.pollProblem], ['Commits fail', queue.commitProblem], ['Dead letters cannot be written', queue.deadLetterProblem]]
    .filter((error) => error[1]).map((error) => error.join(': '));
  return [...found, ...errors].map((text) => h('li', {}, h('a', { href: link('queue', queue.summary.id) }, queue.summary.id), ': ', ...withCommands(text)));
}

/**
 * A text, with its shell commands in a block of their own.
 * @param {string} text
 */
function withCommands(text) {
  const start = text.search(/\n(kafka-|echo )/);
  return start < 0 ? [text] : [text.slice(0, start), h('pre', { tabIndex: 0 }, text.slice(start + 1))];
}

const link = (...parts) => '#/' + parts.map(encodeURIComponent).join('/');

/** Records of a partition that are not finished, here or in Kafka. */
const unfinished = (partition) => partition.outstanding + unread(partition);

const unread = (partition) => Math.max(0, partition.end - Math.max(0, partition.highestSeen + 1));

/** The age of the oldest unfinished record, as a link to its partition. */
function oldest(detail) {
  const [held] = detail.partitionList.filter((partition) => partition.head).sort((one, other) => seconds(other.head.age) - seconds(one.head.age));
  const age = duration(detail.summary.headAge);
  return held ? h('a', { id: 'oldest-' + detail.summary.id, href: link('queue', detail.summary.id, `${held.topic}-${held.partition}`) }, age) : age;
}

async function overview() {
  const list = await call('queues');
  document.getElementById('instance').textContent = 'Instance ' + list.instance;
  const details = await Promise.all(list.queues.map((queue) => call('queues/' + encodeURIComponent(queue.id))));
  return [
    h('h1', {}, 'Queues'),
    h('ul', { className: 'problems', ariaLabel: 'Problems' }, details.flatMap(problems)),
    table('Queues', ['Queue', 'State', '#Partitions', '#Unfinished', 'Running', 'Oldest record', '#Scheduled', '#Dead letters'], details.map((detail) => [detail.summary, detail]).map(([queue, detail]) => [
      h('a', { href: link('queue', queue.id), id: 'queue-' + queue.id }, queue.id),
      state(queue),
      number(queue.partitions),
      number(detail.partitionList.reduce((sum, partition) => sum + unfinished(partition), 0)),
      [bar(`${queue.inFlight} of ${queue.limit} running`, [['busy', queue.inFlight], ['rest', Math.max(0, queue.limit - queue.inFlight)]]),
        `${number(queue.inFlight)} of ${number(queue.limit)}`],
      oldest(detail),
      number(queue.scheduled),
      h('a', { href: link('letters', queue.id), id: 'letters-' + queue.id }, queue.dlqDepth === null ? 'show' : number(queue.dlqDepth))
    ]), 'This application has no queues.'),
    h('p', { className: 'quiet' }, 'Numbers cover this instance, except for dead letters.')
  ];
}

/** What a record waits for, by the reason that the queue gives. */
const WAITS = { SLOT: 'waits for a slot', KEY: 'waits for an earlier record', RATE: 'waits for the rate limit', RETRY: 'waits for its next attempt',
  RETRY_AFTER: 'waits for its retry delay', OUTAGE: 'waits for the end of an outage', PAUSE: 'waits for the end of the pause',
  SCHEDULE: 'waits for its scheduled time', ZONE: 'waits for its own zone', FETCH: 'is being fetched again', MOVE: 'is being moved',
  DEAD_LETTER: 'is being dead-lettered', FOREIGN_LANE: 'waits for an instance that serves its lane', UNREADABLE: 'needs a later version',
  SUSPECT: 'waits to run alone after a crash' };

/** What a record is doing, with the stack of its handler. */
function describe(record, id) {
  const refused = record.waitsFor === 'MOVE' ? 'cannot be moved yet' : 'cannot be dead-lettered yet';
  const what = record.state === 'DEAD_LETTER_HELD' ? refused : WAITS[record.waitsFor] ?? 'is running';
  const text = [`Offset ${record.offset} ${what}` + (record.running ? ' for ' + duration(record.running) : ''), record.attempt > 0 ? 'attempt ' + record.attempt : null,
    `read ${duration(record.age)} ago`, record.error, record.nextAttempt ? 'next attempt ' + time(record.nextAttempt) : null].filter(Boolean).join(', ');
  return record.stack.length === 0 ? text : [text, h('details', { id, open: document.getElementById(id)?.open ?? false },
    h('summary', { id: id + '-summary' }, 'in ', record.stack.find((frame) => !/^(java|jdk|sun)\./.test(frame)) ?? record.stack[0]),
    h('pre', {}, record.stack.join('\n')))];
}

/** Pauses of the queue or of one place in it. */
const pausesOf = (pauses, ...places) => pauses.filter((each) => each.target === '' || places.includes(each.target));

function own(id, partition) {
  const name = `${partition.topic}-${partition.partition}`;
  const done = partition.ledger.acked;
  const open = partition.outstanding;
  const rest = unread(partition);
  return [h('a', { href: link('queue', id, name), id: 'partition-' + name }, name),
    bar(`${number(done)} finished, ${number(open)} unfinished, ${number(rest)} not read`, [['done', done], ['busy', open], ['rest', rest]]),
    number(unfinished(partition)), partition.committed < 0 ? '' : partition.committed,
    partition.head ? describe(partition.head, 'stack-' + name) : partition.delayedUntil ? 'Waits until ' + time(partition.delayedUntil) : ''];
}

function other(partition) {
  const lag = Math.max(0, partition.end - Math.max(0, partition.committed));
  return [`${partition.topic}-${partition.partition}`,
    bar(`${number(partition.finished)} finished, ${number(lag - partition.finished)} unfinished or not read`, [['done', partition.finished], ['rest', lag - partition.finished]]),
    number(lag - partition.finished), partition.committed < 0 ? '' : partition.committed, partition.reader ? 'Read by ' + partition.reader : 'Nobody reads it.'];
}

/** Partitions of the whole group, asked from the broker every ten seconds. The page does not wait for the answer. */
const group = { id: '', due: 0, partitions: [] };

function others(id, here) {
  if (group.id !== id) {
    Object.assign(group, { id, due: 0, partitions: [] });
  }
  if (Date.now() > group.due) {
    group.due = Date.now() + 10000;
    call('queues/' + encodeURIComponent(id) + '?group=true').then((detail) => {
      if (group.id === id) {
        group.partitions = detail.group;
      }
    }).catch(() => {
      group.partitions = [];
    });
  }
  const known = new Set(here.map((partition) => `${partition.topic}-${partition.partition}`));
  return group.partitions.filter((partition) => !known.has(`${partition.topic}-${partition.partition}`));
}

const LIMIT = { SLOW_START: 'the queue is still speeding up', THROUGHPUT: 'more would not be faster', TIMEOUTS: 'many attempts timed out', REFUSALS: 'a service is busy' };

async function queue(id, name) {
  if (name) {
    return partition(id, name);
  }
  const detail = await call('queues/' + encodeURIComponent(id));
  const summary = detail.summary;
  return [
    h('h1', {}, 'Queue ', id),
    h('p', {}, state(summary), `, group ${summary.group}, ${number(summary.acked)} processed and ${number(summary.deadLettered)} dead-lettered since startup. `,
      summary.limitReason === 'MAX_IN_FLIGHT' ? '' : `At most ${number(summary.limit)} records run at a time, because ${LIMIT[summary.limitReason]}. `,
      h('a', { href: link('letters', id), id: 'letters' }, 'Dead letters')),
    h('ul', { className: 'problems', ariaLabel: 'Problems' }, problems(detail)),
    pause(id, detail.pauses, ''),
    detail.circuits.some((circuit) => circuit.paused) && giveUp(id, detail.waiting?.OUTAGE ?? 0),
    detail.lanes.length > 0 && [h('h2', {}, 'Lanes'), table('Lanes', ['Lane', 'Running', '#Unfinished', '#Processed', 'Control'], detail.lanes.map((lane) => [
      lane.name, `${number(lane.inFlight)} of ${number(lane.limit)}`, number(lane.outstanding), number(lane.acked), pause(id, detail.pauses, lane.name)
    ]), '')],
    h('h2', {}, 'Partitions'),
    table('Partitions', ['Partition', 'Progress', '#Unfinished', '#Committed', 'Oldest record'],
      [...detail.partitionList.map((each) => own(id, each)), ...others(id, detail.partitionList).map(other)], 'This instance has no partition of this queue.'),
    h('p', { className: 'quiet' }, 'Above the committed offset:', key('done', 'finished'), key('busy', 'unfinished'), key('rest', 'not read yet')),
    h('h2', {}, 'Waiting records'),
    table('Waiting records', ['Reason', '#Records in memory'], Object.entries(detail.waiting ?? {}).map(([reason, count]) => [WAITS[reason], number(count)]), 'No record waits in memory.'),
    h('details', { id: 'settings', open: document.getElementById('settings')?.open ?? false }, h('summary', {}, 'Settings'),
      table('Settings', ['Setting', 'Value', 'From'], Object.entries(detail.settings).sort().map(([name, origin]) => [name, origin.value, origin.source]), 'None'))
  ];
}

const key = (kind, text) => [h('span', { className: 'key ' + kind }), text];

const CELLS = { FINISHED: 'done', WAITING: 'rest', RUNNING: 'busy', FAILED: 'failed' };

/** One partition of this instance: its offsets as a row of cells, and its first unfinished records. */
async function partition(id, name) {
  const [detail, found] = await Promise.all([call('queues/' + encodeURIComponent(id)), call(`queues/${encodeURIComponent(id)}/${encodeURIComponent(name)}`)]);
  const counts = Object.entries(CELLS).map(([cell]) => [cell, found.cells.filter((each) => each === cell).length]).filter((entry) => entry[1] > 0);
  const control = (record, action, label, question, className = '') => h('button', { id: `${action}-${record.offset}`, className, onclick: () => act(async () => {
    const target = `${name}@${record.offset}`;
    const given = await ask(`${label} ${target}? ${question}`, label);
    if (!given) {
      return '';
    }
    await call('queues/' + encodeURIComponent(id), 'POST', { action, target, ...given });
    refresh();
    return `${target}: ${label.toLowerCase()} requested.`;
  }, 'queues') }, label);
  return [
    h('h1', {}, 'Partition ', name, ' of ', h('a', { href: link('queue', id), id: 'back' }, id)),
    h('ul', { className: 'problems', ariaLabel: 'Problems' }, pausesOf(detail.pauses, name).map((each) => h('li', {},
      `${each.target || 'The queue'} is paused by ${each.by}${each.until ? ' until ' + time(each.until) : ''}: ${each.reason}`))),
    pause(id, detail.pauses, detail.pauses.some((each) => each.target === '') ? '' : name),
    h('h2', {}, 'Offsets'),
    found.cells.length === 0 ? h('p', { className: 'quiet' }, `All records before offset ${found.next} are finished.`) : [
      h('div', { className: 'ribbon', role: 'img', ariaLabel: 'From committed to last read offset: ' + counts.map(([cell, how]) =>
        `${Math.round(100 * how / found.cells.length)} % ${cell.toLowerCase()}`).join(', ') }, found.cells.map((cell) => h('span', { className: CELLS[cell] }))),
      h('p', { className: 'quiet ends' }, h('span', {}, `${found.committed} committed`), h('span', {}, `${found.next} read next, ${number(Math.max(0, found.end - found.next))} more in Kafka`)),
      h('p', { className: 'quiet' }, key('done', 'finished'), key('busy', 'running'), key('failed', 'failed, runs again'), key('rest', 'waiting'))],
    h('h2', {}, 'Unfinished records'),
    table('Unfinished records', ['Record', 'Content', 'Control'], found.records.map(({ detail: record, key, payload }) => [
      describe(record, 'stack-' + record.offset),
      [key, payload].filter((part) => part !== null).join(': '), [
      control(record, 'retry', 'Retry', 'It is processed again at once. A running handler is interrupted.'), ' ',
      control(record, 'dead-letter', 'Dead-letter', 'It goes to the dead-letter topic, from where it can be merged.'), ' ',
      control(record, 'skip', 'Skip', 'It is not processed again, and no dead letter is written.', 'danger')]]), 'None'),
    found.records.length === 50 && h('p', { className: 'quiet' }, 'The first 50.')
  ];
}

function giveUp(id, waiting) {
  return h('div', { className: 'panel' }, h('p', {}, `A service fails, so the queue is paused. ${number(waiting)} records wait, and run when it is back.`),
    h('button', { id: 'give-up', className: 'danger', onclick: () => act(async () => {
      const given = await ask('The waiting records of this instance are dead-lettered.', 'Dead-letter');
      const result = given && await call('queuedlq/' + encodeURIComponent(id), 'POST', { action: 'give-up', dryRun: false, ...given });
      return result ? `${number(result.records)} records were dead-lettered.` : '';
    }, 'queuedlq') }, 'Dead-letter them'));
}

/** The button that pauses or resumes a queue, lane or partition. The problems tell who paused it, and why. */
function pause(id, pauses, target) {
  const what = target || 'the queue';
  const send = (body) => call('queues/' + encodeURIComponent(id), 'POST', target ? { target, ...body } : body).then(() => refresh());
  if (pauses.some((each) => each.target === target)) {
    return h('button', { id: 'resume-' + target, className: 'go', onclick: () => act(() =>
      send({ action: 'resume' }).then(() => `Resumed ${what} on all instances.`), 'queues') }, 'Resume ' + what);
  }
  return h('button', { id: 'pause-' + target, onclick: () => act(async () => {
    const given = await ask(`Pause ${what} on all instances? Records in flight finish, and no others start.`, 'Pause',
      { duration: field('Duration', WHILE) });
    return given ? send({ action: 'pause', ...given }).then(() => `Paused ${what} on all instances.`) : '';
  }, 'queues') }, 'Pause ' + what);
}

/** Tells the user something, until the next page. */
function say(text, isBad = false) {
  status.textContent = text;
  status.className = isBad ? 'bad' : '';
}

/** Runs an action of the user and says what came of it. */
async function act(action, endpoint) {
  try {
    say(await action());
  }
  catch (error) {
    say(explain(error, endpoint), true);
  }
}

const CAUSES = ['nack', 'not_retryable', 'retries_exhausted', 'timeout', 'outage', 'blocking', 'operator', 'too_large', 'refused', 'undecodable', 'unprocessable',
  'foreign_lane', 'crash'];

/** How far a count has come. */
function counting(scanned, toScan) {
  const text = `Counting: ${number(scanned)} of ${number(toScan)} records read. These figures are partial.`;
  return [h('p', {}, text), bar(text, [['done', scanned], ['rest', toScan - scanned]])];
}

/** Shows the causes of a queue's dead letters and adds them to a choice. Asks again until all are counted. */
async function causes(id, parent, choice, search) {
  const opened = page;
  let isPartial = true;
  while (isPartial && opened === page) {
    const found = (await call('queuedlq')).queues.find((queue) => queue.id === id);
    if (!found || found.problem) {
      show(parent, h('div', { className: 'bad' }, withCommands(`The dead letters could not be counted. ${found?.problem ?? 'There is no such queue.'}`)));
      return;
    }
    const sum = (name) => found.topics.reduce((total, topic) => total + topic[name], 0);
    const counts = new Map();
    found.topics.flatMap((topic) => Object.entries(topic.byException)).forEach(([exception, how]) => counts.set(exception, (counts.get(exception) ?? 0) + how));
    choice.append(...[...counts.keys()].filter((exception) => ![...choice.options].some((option) => option.value === exception))
      .map((exception) => h('option', { value: exception }, exception.replace(/.*\./, ''))));
    isPartial = found.topics.some((topic) => !topic.complete);
    show(parent, isPartial && counting(sum('scanned'), sum('toScan')),
      table('Causes', ['Exception', '#Dead letters', 'Records'], [...counts].sort((one, other) => other[1] - one[1]).map(([exception, how]) => [exception, number(how),
        h('button', { onclick: () => {
          choice.value = exception;
          search();
        } }, 'Show')]), isPartial ? 'None so far.' : 'This queue has no dead letters.'),
      sum('others') > 0 && h('p', { className: 'quiet' }, `Not shown: ${number(sum('others'))} dead letters of other queues in the same topic.`));
  }
}

/** Requests a plan until it is complete. Returns null if its panel is closed meanwhile. */
async function completePlan(id, request, parent) {
  const progress = h('div', {}, h('p', {}, 'Counting ...'));
  const panel = h('div', { className: 'panel' }, progress, h('button', { onclick: () => panel.remove() }, 'Cancel'));
  show(parent, panel);
  try {
    while (panel.isConnected) {
      const planned = await call('queuedlq/' + encodeURIComponent(id), 'POST', request);
      if (planned.plan.complete) {
        return panel.isConnected ? planned : null;
      }
      show(progress, counting(planned.plan.scanned, planned.plan.toScan), h('p', {}, `${number(planned.plan.toMove)} dead letters so far.`));
    }
    return null;
  }
  finally {
    panel.remove();
  }
}

/** Builds its forms once; only the results change. */
async function letters(id) {
  const counted = h('div', {}, h('p', { className: 'quiet' }, 'Counting ...'));
  const results = h('div');
  const plan = h('div');
  const fields = {
    exception: field('Exception', [['', 'any']]),
    deadLetterReason: field('Cause', [['', 'any'], ...CAUSES.map((cause) => [cause, cause.replaceAll('_', ' ')])]),
    contains: field('Text in the record'),
    offsets: field('Dead letters, such as 0@17'),
    from: field('Since', null, { type: 'datetime-local' }),
    to: field('Before', null, { type: 'datetime-local' })
  };
  const filter = () => Object.fromEntries(Object.entries(fields)
    .map(([name, [, input]]) => [name, input.value && input.type === 'datetime-local' ? new Date(input.value).toISOString() : input.value.trim()])
    .filter((entry) => entry[1]));

  const search = (cursor) => act(async () => {
    plan.replaceChildren();
    const { deadLetterReason, ...rest } = filter();
    const query = new URLSearchParams({ ...rest, ...(deadLetterReason && { reason: deadLetterReason }), ...(cursor && { cursor }) });
    const found = await call(`queuedlq/${encodeURIComponent(id)}?${query}`);
    show(results, table('Dead letters', ['Dead letter', 'Time', 'Source', 'Cause', '#Attempts', 'Record'], found.records.map((letter) => [
      letter.dlq, time(letter.timestamp), `${letter.origin.topic}-${letter.origin.partition}@${letter.origin.offset}`,
      [letter.reason, letter.exception?.type, letter.exception?.message].filter(Boolean).join(': '), number(letter.attempts), content(letter)
    ]), found.complete ? 'No dead letters match.' : 'No match so far. The search is not complete.'), found.nextCursor && h('button', { onclick: () => search(found.nextCursor) }, 'Next'));
    return '';
  }, 'queuedlq');

  const preview = (action) => act(async () => {
    const planned = await completePlan(id, { action, ...filter() }, plan);
    if (!planned) {
      return '';
    }
    const matched = planned.plan.toMove;
    const chosen = Object.entries(filter()).map(([name, value]) => `${fields[name][0].replace(/,.*/, '').toLowerCase()} ${value}`).join(', ') || 'all of them';
    const reason = h('input', { id: 'reason', required: true });
    const confirm = h('input', { id: 'confirm' });
    const needed = h('label', { hidden: true }, h('span', {}, 'Confirmation'), confirm);
    const start = () => act(async () => {
      try {
        await call('queuedlq/' + encodeURIComponent(id), 'POST',
          { action, planId: planned.planId, dryRun: false, reason: reason.value, ...(confirm.value && { confirm: confirm.value }) });
        location.hash = '#/jobs';
        return '';
      }
      catch (error) {
        if (error.code === 409 && error.allowed) {
          needed.hidden = false;
          needed.firstChild.textContent = `To confirm, type: ${error.allowed[0]}`;
          confirm.focus();
        }
        throw error;
      }
    }, 'queuedlq');
    const skipped = Object.entries(planned.plan.skipped).map(([why, how]) => `${number(how)} stay: ${why.replaceAll('_', ' ')}`);
    show(plan, h('div', { className: 'panel' },
      h('p', {}, `${action === 'merge' ? 'Merge' : planned.deletes ? 'Delete for ever' : 'Mark as resolved'}: ${number(matched)} dead letters (${chosen}). `,
        skipped.join('. ')),
      planned.plan.notDeleted > 0 && h('p', {}, `${number(planned.plan.notDeleted)} of them are only marked as resolved, because other queues share the topic.`),
      [...new Set(Object.values(planned.plan.obstacles))].map((obstacle) => h('p', { className: 'bad' }, obstacle)),
      h('label', {}, 'Reason, for the audit log', reason), needed,
      h('button', { id: 'start', className: action === 'merge' ? 'go' : 'danger', disabled: matched === 0, onclick: start },
        action === 'merge' ? `Merge ${number(matched)}` : `Purge ${number(matched)}`),
      h('button', { onclick: () => plan.replaceChildren() }, 'Cancel')));
    reason.focus();
    return '';
  }, 'queuedlq');

  search();
  causes(id, counted, fields.exception[1], search).catch((error) => show(counted, h('p', { className: 'bad' }, explain(error, 'queuedlq'))));
  return [
    h('h1', {}, 'Dead letters of ', h('a', { href: link('queue', id) }, id)),
    counted,
    h('form', { oninput: () => plan.replaceChildren(), onsubmit: (event) => {
      event.preventDefault();
      search();
    } }, Object.values(fields).map(([label, input]) => h('label', {}, label, input)), h('button', { className: 'go' }, 'Search'),
      h('button', { type: 'button', id: 'merge', onclick: () => preview('merge') }, 'Merge ...'),
      h('button', { type: 'button', id: 'purge', className: 'danger', onclick: () => preview('purge') }, 'Purge ...')),
    plan, results
  ];
}

function content(letter) {
  const headers = letter.headers.map((header) => `${header.name}: ${header.value ?? ''}`).join('\n');
  const hidden = letter.masked ? 'Hidden. See kafka-queue.dlq.show-payloads.' : '';
  return h('details', {}, h('summary', {}, `${number(letter.payloadSize)} bytes`), h('pre', {}, [letter.payload ?? hidden, headers].filter(Boolean).join('\n\n')));
}

async function jobs() {
  const list = await call('queuejobs');
  const control = (job, action, label) => h('button', { id: `${action}-${job.id}`, onclick: () => act(async () => {
    await (action === 'cancel' ? call('queuejobs/' + job.id, 'DELETE') : call('queuejobs/' + job.id, 'POST', { action }));
    refresh();
    return `Job ${job.id}: ${label.toLowerCase()} requested.`;
  }, 'queuejobs') }, label);
  return [
    h('h1', {}, 'Jobs'),
    table('Jobs', ['Job', 'Since', 'State', 'Progress', 'Result', 'By', 'Control'], list.jobs.map((job) => {
      const active = !job.ended;
      const skipped = Object.values(job.skipped).reduce((sum, part) => sum + part, 0);
      return [`${job.action.toLowerCase()} ${job.queue}`, time(job.created),
        [job.status.toLowerCase().replaceAll('_', ' '), job.waitsFor && ', waits for ' + job.waitsFor, job.lastError && ', ' + job.lastError],
        [bar(`${number(job.scanned)} of ${number(job.toScan)} read`, [['done', job.scanned], ['rest', Math.max(0, job.toScan - job.scanned)]]),
          active && job.eta ? duration(job.eta) + ' left' : ''],
        `${number(job.moved)} done, ${number(job.failedAgain)} failed again, ${number(skipped + job.failed)} stay`,
        [job.by, job.reason].filter(Boolean).join(': '),
        active ? [control(job, job.status === 'PAUSED' ? 'resume' : 'pause', job.status === 'PAUSED' ? 'Resume' : 'Pause'), ' ', control(job, 'cancel', 'Cancel')] : '']
    }), 'No jobs. Merge or purge dead letters to start one.')
  ];
}

/** Methods that an endpoint accepts; none if it is not exposed. */
async function methods(path) {
  const response = await fetch('../' + path, { method: 'OPTIONS' });
  return response.ok ? response.headers.get('Allow') ?? '' : '';
}

async function setup() {
  const list = await call('queues');
  const dead = await methods('queuedlq/' + encodeURIComponent(list.queues[0]?.id ?? 'none'));
  const running = await methods('queuejobs/none');
  const exposed = 'management.endpoints.web.exposure.include: queues,queueui,queuedlq,queuejobs';
  const rows = [
    ['See queues', true, ''],
    ['Pause queues, and act on single records', (await methods('queues/' + encodeURIComponent(list.queues[0]?.id ?? 'none'))).includes('POST'), 'management.endpoint.queues.access: unrestricted'],
    ['Search dead letters', dead.includes('GET'), exposed],
    ['Merge and purge dead letters', dead.includes('POST'), 'management.endpoint.queuedlq.access: unrestricted'],
    ['See jobs', running.includes('GET'), exposed],
    ['Pause and cancel jobs', running.includes('POST'), 'management.endpoint.queuejobs.access: unrestricted']
  ];
  return [
    h('h1', {}, 'Setup'),
    table('Functions', ['Function', 'Available', 'To switch it on'], rows.map(([what, works, fix]) => [what,
      h('span', { className: works ? 'good' : 'bad' }, works ? 'yes' : 'no'), works ? '' : h('code', {}, fix)]), ''),
    h('p', { className: 'quiet' }, 'If an action is refused with status 403, your user lacks the role, or Spring Security sends no CSRF cookie. For the cookie, use ',
      h('code', {}, 'http.csrf(CsrfConfigurer::spa)'), '.')
  ];
}

const PAGES = { '': overview, queue, letters, jobs, setup };
const LIVE = [overview, queue, jobs];
const ENDPOINTS = new Map([[letters, 'queuedlq'], [jobs, 'queuejobs'], [overview, 'queues'], [setup, 'queues']]);

async function refresh(first) {
  clearTimeout(timer);
  const own = page;
  const [name, id, part] = location.hash.replace(/^#\//, '').split('/').map(decodeURIComponent);
  const render = PAGES[name] ?? overview;
  try {
    if (!document.hidden || first) {
      const content = await render(id, part);
      if (own === page) {
        show(main, content);
        if (status.dataset.lost) {
          say('');
          delete status.dataset.lost;
        }
      }
    }
  }
  catch (error) {
    if (own === page) {
      say(explain(error, ENDPOINTS.get(render)), true);
      status.dataset.lost = 'yes';
      if (first) {
        show(main, h('h1', {}, 'Not available'));
      }
    }
  }
  if (own === page && LIVE.includes(render)) {
    timer = setTimeout(refresh, REFRESH);
  }
}

function open() {
  page++;
  document.querySelectorAll('nav a').forEach((entry) => {
    if (entry.hash === (location.hash || '#/')) {
      entry.ariaCurrent = 'page';
    }
    else {
      entry.ariaCurrent = null;
    }
  });
  refresh(true);
}

addEventListener('hashchange', () => {
  say('');
  show(main, h('p', { className: 'quiet' }, 'Loading'));
  scrollTo(0, 0);
  open();
  main.focus();
});
open();
