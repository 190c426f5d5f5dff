// One queue on all instances.

import { get } from './api.js';
import { charts } from './charts.js';
import { freeKey, giveUp, limits, pause, recordControls } from './controls.js';
import { bar, h, legend, link, quiet, show, table, withCommands } from './dom.js';
import { inTrouble, keysOf, troubledKeys } from './keys.js';
import { content, describe, head, messageOf, missing, stack, verdict } from './parts.js';
import { inPlace, steady } from './steady.js';
import { worstTenants } from './tenants.js';
import { duration, exactly, number, plain, seconds, some, time, upTo, waits } from './words.js';

/** So many records that hold a partition are shown above the charts. */
const MOST_HELD = 3;

/** @type {Record<string, string>} */
const LIMIT = { SLOW_START: 'the queue is still speeding up', THROUGHPUT: 'more would not be faster', TIMEOUTS: 'many attempts timed out', REFUSALS: 'a service is busy',
  CONNECTION_POOL: 'calls wait for the connection pool', HEAP: 'more calls would fill the heap' };

/** What to say of a backlog without a forecast. */
const COURSES = { UNKNOWN: 'no forecast yet', SHRINKING: 'shrinking', NOT_SHRINKING: 'not shrinking', GONE: 'no forecast yet' };

/**
 * @param {string} name
 * @param {Content} value
 * @param {Content} note
 */
const figure = (name, value, note) => h('div', { className: 'card' }, h('dt', {}, name), h('dd', {}, value), h('dd', { className: 'quiet' }, note));

/** @param {BacklogFigures} old */
function freshFirst({ backlog, secondsLeft, ageSeconds }) {
  const age = ageSeconds < 10 ? number(ageSeconds) + ' s' : duration(`PT${ageSeconds}S`);
  const isKnown = typeof secondsLeft === 'number';
  return backlog > 0 && [h('h2', {}, 'Fresh first'), h('dl', { className: 'figures', id: 'fresh-first' },
    figure('New records wait', age, 'for their start'),
    figure('Old records left', number(backlog), 'read beside the new ones'),
    figure('Time to finish them', isKnown ? duration(`PT${secondsLeft}S`) : 'unknown', isKnown ? 'at the recent pace' : 'no steady pace yet'))];
}

/**
 * @param {QueueDetail} detail
 * @param {QueueHistory} history
 * @param {KeyList | null} keys
 */
function figures({ pauses, all: { partitions }, summary: { id, writesLetters, all: { load, deadLetters, complete, verdict: { level, partition } } } }, { catchUp, trend: course }, keys) {
  const gone = catchUp && seconds(catchUp) > 0 ? `gone in about ${duration(catchUp)}` : COURSES[course];
  const isSmall = load.backlog <= Math.max(load.inFlight, load.perSecond);
  const stays = isSmall ? load.backlog > 0 && (Boolean(partition) || level === 'BAD' || partitions.some(({ progress }) => progress && isHeld(progress))) : pauses.length > 0;
  const trend = keys?.behindFailing ? `${number(keys.behindFailing)} of failing keys` : stays ? 'unfinished' : isSmall ? 'caught up' : gone;
  const letters = h('a', { href: link('letters', id), id: 'letters' }, typeof deadLetters === 'number' ? number(deadLetters) : '?');
  return h('dl', { className: 'figures' },
    figure('Processed', number(load.perSecond), 'records per second'),
    figure('Backlog', number(load.backlog), complete ? trend : 'in known partitions'),
    figure('Running', number(load.inFlight), `of ${some(load.limit, 'slot')}`),
    figure('In side topics', number(load.moved), 'of the backlog'),
    figure('Scheduled', h('a', { href: link('scheduled', id), id: 'scheduled' }, number(load.scheduled)), 'for later'),
    writesLetters === false ? figure('Dead letters', 'off', 'no dead-letter topic') : figure('Dead letters', letters, typeof deadLetters === 'number' ? 'unresolved at the last count' : 'not counted yet'));
}

/** @param {QueueDetail} detail */
function problems({ summary, all }) {
  const others = all.problems.filter((problem) => !summary.all.verdict.text.toLowerCase().includes(problem.text.toLowerCase() + '.'));
  return h('ul', { className: 'problems', ariaLabel: 'Problems' }, others.map((problem) => h('li', {}, withCommands(problem.text),
    quiet([problem.since && 'Since ' + time(problem.since), problem.instances.length < summary.all.instances && 'On ' + problem.instances.join(', ')].filter(Boolean).join('. ')))));
}

/**
 * @param {string} id
 * @param {QueueDetail} detail
 */
function stuckCalls(id, { all, settings }) {
  const isOrdered = plain(settings.ordering?.value ?? 'unordered') !== 'unordered';
  const calls = all.instances.filter(({ silent }) => !silent).flatMap(({ name, stuckCalls: stuck }) => stuck.oldest.map((call, index) =>
    [h('span', { className: 'name' }, call.position), name, duration(call.running), stack(call.stack, `stuck-${name}-${index}`), ...isOrdered ? [freeKey(id, call.position)] : []]));
  return calls.length > 0 && [h('h2', {}, 'Stuck calls'), quiet(`These calls were cancelled, but still run${isOrdered ? ', and their keys wait for them' : ''}. Give them a timeout; restarting their instance ends them.`),
    table('Stuck calls', ['Record', 'Instance', '#Running', 'Stack', ...isOrdered ? ['Control'] : []], calls)];
}

/** @param {{ stuck: string }} progress */
const isHeld = ({ stuck }) => seconds(stuck) >= 10;

/**
 * The keys and records that hold others back.
 * @param {string} id
 * @param {QueueDetail} detail
 * @param {KeyList | null} keys
 */
async function trouble(id, { all }, keys) {
  const held = all.partitions.flatMap(({ progress, side }) => progress ? [progress, ...side] : []).filter(isHeld).sort((one, other) => seconds(other.stuck) - seconds(one.stuck));
  const shown = inTrouble(keys, new Set(held.map(({ name, head: first }) => `${name}@${first?.offset}`)));
  const others = held.filter(({ name, head: first }) => first && !keys?.keys.some((key) => key.partition === name && key.first.offset === first.offset));
  const rows = (await Promise.all(inPlace('held', others, ({ name }) => name).slice(0, MOST_HELD).map(({ name, stuck }) => heldRows(id, name, stuck)))).flat();
  return () => [keys && troubledKeys(id, keys, shown),
    rows.length > 0 && [h('h2', {}, 'Records that hold a partition'), table('Records that hold a partition', ['Record', '#For', 'State', 'Control'], rows.map(([, ...cells]) => cells), '', rows.map(([name]) => String(name)))]];
}

/**
 * The id and the cells of a partition's first record. There is none if the partition has just moved.
 * @param {string} id
 * @param {string} name of the partition
 * @param {string} stuck
 */
async function heldRows(id, name, stuck) {
  /** @type {Pick<PartitionRecords, 'records' | 'instance'>} */
  const { records, instance } = await get(['queues', id, name]).catch((error) => error.code === 404 ? { records: [], instance: '' } : Promise.reject(error));
  return records.slice(0, 1).map(({ detail, key, payload, decoded, message, actions = [] }) => [name,
    [h('a', { href: link('queue', id, name), className: 'name' }, `${name}@${detail.offset}`), h('p', { className: 'brief' }, content(decoded?.key ?? key, decoded?.payload ?? payload))],
    duration(stuck), describe(detail, 'held-' + name, messageOf(id, detail, message, instance)), recordControls(id, `${name}@${detail.offset}`, actions,
      () => ({ Content: content(decoded?.key ?? key, decoded?.payload ?? payload) }))]);
}

/**
 * @param {string} id
 * @param {SourcePartition} partition
 * @param {CommittedPartition[]} committed what the broker knows
 */
function partitionRow(id, { name, instance, silent, progress, side }, committed) {
  const moved = side.length === 0 ? '0' : side.map((each) => h('div', {}, h('a', { href: link('queue', id, each.name), id: 'partition-' + each.name, title: each.name }, number(each.unfinished))));
  if (!progress) {
    const known = committed.find((each) => `${each.topic}-${each.partition}` === name);
    return [name, known?.reader ?? '', '', known ? number(Math.max(0, known.end - Math.max(0, known.committed) - known.finished)) : '?', '?', quiet('No instance reports on it.')];
  }
  const { finished, outstanding, unfinished, head: first, delayedUntil, paused, deferredKeys } = progress;
  const rest = unfinished - outstanding;
  const held = isHeld(progress);
  return [[h('a', { href: link('queue', id, name), id: 'partition-' + name, className: 'name' }, name), paused && quiet('paused'), deferredKeys > 0 && quiet(some(deferredKeys, 'deferred key'))], [instance, silent && h('p', { className: 'bad' }, 'silent; these figures are old')],
    unfinished === 0 ? quiet(side.some((each) => each.unfinished > 0) ? 'the rest is in side topics' : 'all finished') : bar(`${number(finished)} finished, ${number(outstanding)} unfinished, ${number(rest)} not read`, [[held ? 'failed' : 'busy', outstanding], ['done', finished], ['rest', rest]]),
    number(unfinished), moved, first ? describe(first, name) : delayedUntil && 'Waits until ' + time(delayedUntil)];
}

/** @param {Instance} instance */
function instanceRow({ name, state, silent, partitions, load, limitReason, age, version, started, starter }) {
  return [name, [version ?? quiet('unknown'), starter && quiet('Queue Starter ' + starter)], started ? time(started) : quiet('unknown'),
    h('span', { className: silent || state === 'FAILED' ? 'bad' : '' }, silent ? 'silent' : plain(state)), number(partitions), number(load.perSecond),
    [`${number(load.inFlight)} of ${number(load.limit)}`, limitReason in LIMIT && quiet('Not more, because ' + LIMIT[limitReason])], duration(age)];
}

/**
 * @param {string} id
 * @param {QueueDetail} detail
 * @param {CommittedPartition[]} committed
 */
function tables(id, { all, pauses, limits: changeable, settings }, committed) {
  const waiting = Object.entries(all.waiting);
  const changed = changeable.filter(({ change }) => change).length;
  return [
    h('h2', {}, 'Partitions'),
    table('Partitions', ['Partition', 'Instance', 'Progress', '#Unfinished', '#In side topics', 'Oldest record'], all.partitions.map((each) => partitionRow(id, each, committed)), 'No instance that reports has a partition.',
      all.partitions.map(({ name }) => name)),
    legend({ done: 'finished, not yet committed', busy: 'unfinished', failed: 'held by one record', rest: 'not read yet' }),
    waiting.length > 0 && [h('h2', {}, 'Why records wait'), table('Why records wait', ['Each record', '#Records in memory'], waiting.map(([reason, count]) => [waits(reason), number(count)]))],
    all.lanes.length > 0 && [h('h2', {}, 'Lanes'), table('Lanes', ['Lane', 'Running', '#Unfinished', '#Processed', 'Control'], all.lanes.map((lane) => [
      lane.name, `${number(lane.inFlight)} of ${number(lane.limit)}`, number(lane.outstanding), number(lane.acked), pause(id, pauses, lane.name)]), '', all.lanes.map((lane) => lane.name))],
    h('h2', {}, 'Instances'),
    table('Instances', ['Instance', 'Version', 'Started', 'State', '#Partitions', '#Per second', 'Running', '#Age of report'], all.instances.map(instanceRow)),
    h('details', { id: 'limits', open: changed > 0 }, h('summary', { id: 'limits-summary' }, `Limits: ${changed || 'none'} changed`), limits(id, changeable)),
    h('details', { id: 'settings' }, h('summary', { id: 'settings-summary' }, 'All configured settings'),
      table('Settings', ['Setting', 'Value', 'From'], Object.keys(settings).sort().map((name) => [name, /^PT/.test(settings[name].value) ? exactly(settings[name].value) : settings[name].value, settings[name].source])))
  ];
}

/**
 * @param {string} id
 * @returns {View}
 */
export function queue(id) {
  const [top, bottom] = [h('div'), h('div')];
  const plots = charts();
  /** @type {CommittedPartition[]} */
  let committed = [];
  let askAt = 0;
  /** @type {QueueHistory} */
  let drawn = { samples: [], trend: 'UNKNOWN', catchUp: null, problem: null, starts: [] };
  let updates = 0;
  return { content: [head(id, 'queue'), top, plots.element, bottom], update: async () => {
    /** @type {[QueueDetail, QueueHistory, KeyList | null]} */
    const [detail, history, keys] = await Promise.all([get(['queues', id]), updates++ % 5 === 0 ? get(['queues', id, 'history']) : drawn, keysOf(id)]);
    const troubled = await Promise.all([trouble(id, detail, keys), worstTenants(id)]);
    await steady();
    drawn = history;
    const { all } = detail.summary;
    if (!all.complete && Date.now() > askAt) {
      // The broker knows a little of the other partitions. The page does not wait for it, and shows them as unknown without it.
      askAt = Date.now() + 10000;
      get(['queues', id], { group: 'true' }).then((found) => found.group, () => []).then((found) => committed = found);
    }
    show(top, h('div', { className: 'lead' }, verdict(id, all, true), pause(id, detail.pauses, '')),
      quiet(`Group ${detail.summary.group}, ${some(all.instances, 'instance')}. ${upTo(all.age)}`),
      missing(all.problem), problems(detail), stuckCalls(id, detail),
      h('div', { className: 'buttons' }, detail.pauses.filter(({ target }) => target && !detail.all.lanes.some((lane) => lane.name === target)).map(({ target }) => pause(id, detail.pauses, target))),
      detail.all.toGiveUp > 0 && giveUp(id, detail.all.toGiveUp), troubled.map((part) => part()), figures(detail, history, keys), freshFirst(all.load.freshFirst));
    plots.draw(history.samples, history.starts);
    show(bottom, tables(id, detail, committed));
  } };
}
