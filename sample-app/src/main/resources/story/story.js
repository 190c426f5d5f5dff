// Shows the running listener, and sends what the user does. Dead letters are those of the actuator endpoint 'queuedlq'.

import { note, situation } from './notes.js';

const REFRESH = 500;
const LATENCIES = [20, 50, 100, 200, 500, 1000, 2000, 5000];
const NAMES = { VISA: 'Visa', MASTERCARD: 'Mastercard' };
const TOPICS = { NATIVE: 'trips-native', PARALLEL: 'trips-parallel', QUEUE: 'trips-queue' };
const DEAD_LETTERS = '/actuator/queuedlq/billing-queue';
const BACKLOG_QUEUE = '/actuator/queues/billing-backlog';

const $ = (selector, parent = document) => parent.querySelector(selector);
const narrow = matchMedia('(max-width: 45rem)');
const number = (value) => new Intl.NumberFormat('en').format(value);
const time = (millis) => millis < 1000 ? `${millis} ms` : `${(millis / 1000).toFixed(millis < 10000 ? 1 : 0)} s`;

/** The last answer of the application, null while a listener starts. */
let scene = null;

/** Whether the user has chosen another listener that is not running yet. */
let starting = false;

/** How often the user has changed each. An answer from before a change would undo it. */
const changes = { listener: 0, freshFirst: 0 };

/** Offsets of the dead letters' trips. */
let dead = new Set();

/** What the note is about: an action of the user, or else the providers. */
let event = 'providers';

/** Longest wait of Mastercard trips by listener, with the same providers. */
const results = new Map();

async function call(path, method = 'GET', body) {
  const response = await fetch(path, { method, ...(body && { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) }) });
  const text = await response.text();
  if (!response.ok) {
    throw new Error((text.startsWith('{') && JSON.parse(text).detail) || `The request failed with status ${response.status}.`);
  }
  return text ? JSON.parse(text) : null;
}

/** Runs an action of the user, and shows why it failed. */
async function act(action) {
  try {
    $('#problem').textContent = '';
    await action();
  }
  catch (error) {
    $('#problem').textContent = error.message;
  }
}

/* Providers */

function addProvider(card) {
  const section = $('#provider').content.cloneNode(true).firstElementChild;
  const [latency, failures] = section.querySelectorAll('input');
  const send = (what) => act(async () => {
    results.clear();
    event = what;
    await call(`/providers/${card.toLowerCase()}?latency=${LATENCIES[latency.value]}ms&failures=${failures.value / 100}`, 'POST');
  });
  section.id = card;
  $('i', section).className = card;
  $('h2 span', section).textContent = NAMES[card];
  section.oninput = () => label(section);
  section.onchange = () => send('providers');
  $('button', section).onclick = () => {
    const down = failures.value < 100;
    failures.value = down ? 100 : 0;
    latency.value = 0;
    label(section);
    send(down ? 'providers' : 'repair');
  };
  $('#providers').append(section);
}

/** Puts the values of the sliders into words. */
function label(section) {
  const [latency, failures] = section.querySelectorAll('input');
  const [calls, share] = section.querySelectorAll('label span');
  latency.ariaValueText = calls.textContent = time(LATENCIES[latency.value]);
  failures.ariaValueText = share.textContent = failures.value + ' %';
  $('button', section).textContent = (failures.value < 100 ? 'Take down ' : 'Repair ') + $('h2', section).textContent;
}

function showProvider(customers, first) {
  const section = document.getElementById(customers.card);
  const [latency, failures] = section.querySelectorAll('input');
  if (first) {
    latency.value = LATENCIES.findLastIndex((step) => step <= customers.latency);
    failures.value = customers.failures * 100;
    label(section);
  }
  $('data', section).value = customers.waited;
  $('data', section).textContent = time(customers.waited);
  $('.wait', section).classList.toggle('bad', customers.waited > 2 * customers.latency + 500);
  $('.rate', section).textContent = `${customers.perSecond.toFixed(1)} charged per second`;
}

/* Partition */

/** A dead letter is finished before its offset is committed. */
const isDead = (cell) => cell.state === 'WAITING' && dead.has(cell.offset);

function showPartition() {
  const columns = narrow.matches ? 20 : 40;
  const rows = narrow.matches ? 8 : 5;
  const ribbon = $('#ribbon');
  while (ribbon.children.length !== rows * columns) {
    ribbon.children.length < rows * columns ? ribbon.append(document.createElement('i')) : ribbon.lastChild.remove();
  }
  // The last row holds the end, unless the committed offset would not be visible then
  const row = (offset) => Math.floor((offset - scene.start) / columns);
  const first = scene.start + columns * Math.max(0, Math.min(row(scene.end) - rows + 1, row(scene.committed)));
  const cells = new Map(scene.cells.map((cell) => [cell.offset, cell]));
  [...ribbon.children].forEach((element, index) => {
    const offset = first + index;
    const cell = cells.get(offset);
    element.className = cell ? `${cell.card} ${isDead(cell) ? 'SKIPPED' : cell.state}` : '';
    element.classList.toggle('committed', offset < scene.committed);
    element.classList.toggle('next', offset === scene.committed);
    element.classList.toggle('end', offset === scene.end);
    element.classList.toggle('right', index % columns > columns / 2);
  });
  const unfinished = number(scene.waiting - scene.cells.filter(isDead).length);
  ribbon.ariaLabel = `${unfinished} trips are unfinished. The committed offset is ${scene.committed}, the end ${scene.end}.`;
  const lost = scene.design === 'QUEUE' ? 0 : scene.skipped;
  $('#facts').replaceChildren(...[[unfinished, 'unfinished', false], [lost, 'lost', lost > 0], [scene.repeated, 'charged again', scene.repeated > 0]]
    .map(([value, what, bad]) => Object.assign(document.createElement('li'), { className: bad ? 'bad' : '', textContent: `${value} ${what}` })));
  $('#partition').textContent = `Partition ${TOPICS[scene.design]}-0`;
  $('#skipped').textContent = scene.design === 'QUEUE' ? 'dead letter' : 'lost';
  const hidden = scene.end - first - rows * columns;
  $('#more').textContent = hidden > 0 ? `${number(hidden)} newer trips are not shown` : '';
}

/* Dead letters */

async function showLetters() {
  const found = await call(DEAD_LETTERS + '?limit=100');
  dead = new Set(scene?.design === 'QUEUE' ? found.records.map((letter) => letter.origin.offset) : []);
  $('#letters').replaceChildren(...found.records.map((letter) => Object.assign(document.createElement('li'),
    { textContent: `Offset ${letter.origin.offset}: ${letter.exception.type.split('.').pop()} after ${letter.attempts} attempts` })));
  const usable = scene?.design === 'QUEUE' && found.matched > 0;
  $('#merge').disabled = !usable;
  $('#purge').disabled = !usable;
  $('#empty').hidden = found.matched > 0;
}

/** Asks for a plan, then carries it out. */
async function carryOut(action, confirm) {
  const { planId } = await call(DEAD_LETTERS, 'POST', { action });
  await call(DEAD_LETTERS, 'POST', { action, planId, confirm, dryRun: false, reason: 'Billing story' });
  event = action;
}

/* Backlog */

/** Whether the checkbox shows the user's choice, which the queue has not confirmed yet. */
let switching = false;

async function showBacklog() {
  const asked = changes.freshFirst;
  const [{ left, all, waited }, queue] = await Promise.all([call('/story/backlog'), call(BACKLOG_QUEUE)]);
  const { secondsLeft } = queue.summary.all.load.freshFirst;
  if (!switching && asked === changes.freshFirst) {
    $('#backlog input').checked = queue.limits.find((limit) => limit.setting === 'fresh-first').value !== 'off';
  }
  $('#backlog button').disabled = left > 0;
  $('#backlog .row:last-child').hidden = left === 0;
  Object.assign($('#backlog data'), { value: waited, textContent: time(waited) });
  $('#backlog .wait').classList.toggle('bad', waited > 1500);
  Object.assign($('#backlog progress'), { max: all, value: all - left });
  $('#left').textContent = `${number(left)} old trips left` + (secondsLeft ? `, about ${secondsLeft} s` : '');
}

/* The page */

function showNote() {
  const [ill, well] = [...scene.customers].sort((one, other) => other.failures - one.failures || other.latency - one.latency);
  const [answer, text, code] = note(event === 'providers' ? situation(ill) : event, scene.design, NAMES[ill.card], NAMES[well.card]);
  tell(answer, text, code);
}

function tell(answer, text, code) {
  if ($('#note span').textContent !== text) {
    $('#note strong').textContent = answer;
    $('#note strong').className = answer === 'Yes.' ? 'bad' : '';
    $('#note span').textContent = text;
    $('#note pre').textContent = code;
  }
}

function showDesigns() {
  results.set(scene.design, scene.customers.find((customers) => customers.card === 'MASTERCARD').waited);
  for (const choice of document.querySelectorAll('#designs label')) {
    const wait = results.get($('input', choice).value);
    $('em', choice).textContent = wait === undefined ? 'Try it' : `Mastercard waits ${time(wait)}`;
    $('em', choice).className = wait > 1000 ? 'bad' : '';
  }
}

async function refresh() {
  try {
    if (!document.hidden) {
      const before = scene;
      const asked = changes.listener;
      const answer = await call('/story');
      scene = starting || asked !== changes.listener ? null : answer;
      document.body.classList.toggle('starting', !scene);
      await Promise.all([showLetters(), showBacklog()]);
      if (scene) {
        scene.customers.forEach((customers) => showProvider(customers, !before));
        $(`#designs [value=${scene.design}]`).checked = true;
        showDesigns();
        showPartition();
        showNote();
      }
      else {
        tell('', 'The listener starts.', '');
      }
      $('#lost').hidden = true;
    }
  }
  catch (error) {
    $('#lost').hidden = false;
  }
  setTimeout(refresh, REFRESH);
}

$('#designs').onchange = (change) => act(async () => {
  starting = true;
  scene = null;
  event = 'providers';
  try {
    await call('/story/listener?design=' + change.target.value, 'POST');
  }
  finally {
    starting = false;
    changes.listener++;
  }
});
$('#poison').onclick = () => act(async () => {
  await call('/story/poison', 'POST');
  event = 'poison';
});
$('#merge').onclick = () => act(async () => {
  await call('/story/repair', 'POST');
  await carryOut('merge', 'trips-queue-dlq');
});
$('#purge').onclick = () => act(() => carryOut('purge', 'delete trips-queue-dlq'));
$('#backlog button').onclick = () => act(() => call('/story/backlog', 'POST'));
$('#backlog input').onchange = (change) => act(async () => {
  switching = true;
  try {
    await call(BACKLOG_QUEUE + '/fresh-first', 'POST', { value: change.target.checked ? 'on' : 'off', reason: 'Billing story' });
  }
  finally {
    switching = false;
    changes.freshFirst++;
  }
});
Object.keys(NAMES).forEach(addProvider);
refresh();
