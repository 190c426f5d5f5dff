// One dead letter: why it has failed, its content, and what can be done with it.

import { say } from './actions.js';
import { explain, Failure, send } from './api.js';
import { facts, h, link, quiet, show, table } from './dom.js';
import { jobPanels, whyStays } from './job.js';
import { indented, isJson } from './json.js';
import { lastEdit, outcome } from './outcomes.js';
import { head, value } from './parts.js';
import { preview } from './plans.js';
import { followRecord, letterAt, partsOf } from './retried.js';
import { drafts } from './return.js';
import { HIDDEN, may } from './rights.js';
import { number, plain, some, time } from './words.js';
import { withLineEnds } from './lineends.js';

/** Characters that need no height limit. */
const SHORT = 100;

const CURED_BY_EDIT = ['no_value', 'refused'];

/** @param {LetterHeader} header */
const isTrace = ({ name, added }) => added && name.endsWith('exception-stacktrace');

/** @param {Letter} found */
const source = ({ origin }) => origin.topic && `${origin.topic}-${origin.partition}@${origin.offset}`;

/**
 * A long value scrolls, also by keyboard.
 * @param {Maybe<string>} text
 * @param {Maybe<string>} encoding
 */
const limited = (text, encoding) => text && (text.length > SHORT || text.includes('\n'))
  ? [h('div', { className: 'long', tabIndex: 0 }, value(text, null)), encoding && quiet(`(${encoding})`)] : value(text, encoding);

/**
 * Whether the record was edited after this letter. A letter can itself be the result of an edit.
 * @param {Letter} found
 */
function isSuperseded({ resolved, outcome: ended, mergeCount, timestamp }) {
  const at = lastEdit(ended)?.at;
  return resolved && typeof at === 'string' && (mergeCount === 0 || Date.parse(at) > Date.parse(timestamp));
}

/** @param {Thrown} error */
const thrown = ({ type, message }) => [h('strong', {}, type), message && message !== '***' && h('pre', { tabIndex: 0 }, message)];

/** @param {Letter} found */
function failure({ resolved, exception, rootCause, headers }) {
  const trace = headers.filter(isTrace).at(-1)?.value;
  const first = rootCause ?? exception;
  const isWrapped = exception && rootCause && (exception.type !== rootCause.type || exception.cause);
  return first && [h('h2', {}, rootCause ? 'Root cause' : 'Exception', resolved && ' of the earlier failure'), h('div', { className: 'card cause' }, thrown(first),
    isWrapped && [quiet('Wrapped in:'), thrown(exception)], !rootCause && exception?.cause && quiet(`Caused by ${exception.cause}. The letter has no whole trace, so there may be deeper causes.`),
    trace && trace !== '***' && h('details', { id: 'trace' }, h('summary', {}, 'Stack trace'), h('pre', { tabIndex: 0 }, trace)))];
}

/** @param {Letter} found */
function payloadOf(found) {
  const { decoded, payload, payloadSize } = found;
  if (typeof decoded?.payload !== 'string') {
    return [decoded?.problem && h('p', { className: 'note' }, decoded.problem), storedPayload(found)];
  }
  return [h('pre', { className: 'card', id: 'decoded', tabIndex: 0 }, indented(decoded.payload)), quiet('As the deserializer reads it', decoded.truncated && '; only the beginning is shown'),
    h('details', { id: 'bytes' }, h('summary', {}, 'Stored bytes'), typeof payload === 'string' ? storedPayload(found) : quiet(`The ${some(payloadSize, 'byte')} are hidden, because masks cannot be applied to them.`))];
}

/** @param {Letter} found */
function keyOf({ key, keyEncoding, decoded }) {
  return typeof decoded?.key === 'string' ? [limited(decoded.key, null), key !== '***' && quiet('Stored as ', value(key, keyEncoding))] : limited(key, keyEncoding);
}

/** @param {Letter} found */
function storedPayload({ payload, payloadSize, encoding, truncated, headers }) {
  if (typeof payload !== 'string') {
    const dropped = headers.filter(({ name }) => name === 'kafka_queue-dropped-bytes').at(-1)?.value;
    return quiet(payloadSize >= 0 ? HIDDEN : dropped ? `It had ${dropped} bytes, too many for the dead-letter topic.` : 'The record has no value.');
  }
  return [h('pre', { className: 'card', id: 'payload', tabIndex: 0 }, indented(payload)), quiet(some(payloadSize, 'byte'), encoding && ', shown as ' + encoding, truncated && '; only the beginning is shown')];
}

/**
 * @param {string} id
 * @param {Letter} found
 */
function details(id, found) {
  const { timestamp, reason, attempts, mergeCount, lane, traceId, headers, headersOmitted } = found;
  const origin = source(found);
  /** @type {Record<string, Content>} */
  const known = { Key: keyOf(found), 'Dead-lettered': time(timestamp), Reason: reason && plain(reason), Attempts: number(attempts),
    'Retried before': mergeCount > 0 && some(mergeCount, 'time'), Source: origin && h('a', { href: link('search', id, 'record', origin) }, origin), Lane: lane !== 'default' && lane, 'Trace id': traceId };
  const rows = (/** @type {boolean} */ added) => headers.filter((header) => Boolean(header.added) === added && !isTrace(header)).map((header) => [header.name, limited(header.value, header.encoding)]);
  const before = isSuperseded(found) && ' before the edit';
  return [facts(known, { className: 'card facts' }),
    failure(found), h('h2', {}, 'Payload', before), before && quiet('This version failed. The replay used a changed version, which this letter does not hold.'), payloadOf(found),
    h('h2', {}, 'Headers', before), table('Headers of the record', ['Name', 'Value'], rows(false), 'The record has none of its own.'),
    headersOmitted > 0 && quiet(`And ${number(headersOmitted)} more.`),
    h('details', { id: 'added' }, h('summary', {}, 'Headers that the queue has added'), table('Added headers', ['Name', 'Value'], rows(true), 'None'))];
}

/**
 * A masked or shortened payload is never the start of an edit, because the handler would get it.
 * @param {Letter} found
 * @param {string} name of its draft
 * @param {(changes: Record<string, string>, chosen: string) => void} plan
 */
function editor({ payload, payloadSize, verbatim, decoded }, name, plan) {
  const whyEmpty = payloadSize < 0 ? 'This letter has none. Leave this empty to add none' : 'The old one is masked, too long or binary, so type all of it. Leave this empty to keep the old one';
  const text = h('textarea', { rows: 8, spellcheck: false, value: verbatim ? payload ?? '' : '' });
  const headers = h('textarea', { rows: 2, spellcheck: false });
  const before = text.value;
  [text.value, headers.value] = drafts.get(name) ?? [before, ''];
  const keep = () => text.value !== before || headers.value ? drafts.set(name, [text.value, headers.value]) : drafts.delete(name);
  return h('form', { className: 'editor', oninput: keep, onsubmit: (event) => {
    event.preventDefault();
    const edited = verbatim && text.value !== before ? withLineEnds(payload ?? '', text.value) : text.value;
    if (edited === null) {
      return say('This payload has too many lines with different line ends to edit it here. Send the replay to the endpoint queuedlq instead.', true);
    }
    const changes = { ...(text.value !== before && { value: edited }), ...(headers.value.trim() && { headers: headers.value }) };
    const parts = ['value' in changes && (isJson(before) && !isJson(text.value) ? 'a new payload, which is no longer valid JSON' : 'a new payload'), 'headers' in changes && 'changed headers'].filter(Boolean);
    return parts.length > 0 ? plan(changes, 'this one, with ' + parts.join(' and ')) : say('Change the payload or a header first. To run the record as it is, use Retry.', true);
  } }, h('label', {}, verbatim ? 'New payload' : 'New payload. ' + whyEmpty, text),
  decoded?.payload && quiet('What you type is sent as UTF-8 text. It is not converted to the format that the deserializer expects.'),
  h('label', {}, 'Headers to change, one on each line: name=value or name: value sets one, and a name alone removes it', headers), h('button', { className: 'go' }, 'Show the plan'));
}

/**
 * Why a retry would leave a letter as it is, whatever the operator overrules. Only a plan knows the rules, so doubtful letters request one.
 * @param {string} id
 * @param {string} place
 * @param {Letter} found
 */
async function obstacleOf(id, place, { payloadSize, origin }) {
  /** @type {Planned | null} */
  const planned = payloadSize < 0 || !origin.topic ? await send(['queuedlq', id], { action: 'merge', offsets: place, ignoreMaxMerges: true, includeSuperseded: true, dryRun: true }).catch(() => null) : null;
  return Object.keys(planned?.plan.skipped ?? {}).at(0);
}

/**
 * @param {string} id
 * @param {string} place such as trips-dlq-0@17
 * @param {boolean} isEdited whether to start with the editor
 * @returns {View}
 */
export function letter(id, place, isEdited) {
  const [topic] = partsOf(place);
  const [top, plan, body] = [h('div', {}, quiet('Loading ...')), h('div'), h('div')];
  const edit = h('div', { oninput: () => show(plan) });
  const draft = `${id} ${place}`;
  const jobs = jobPanels(id, false);

  /**
   * @param {Record<string, string>} request
   * @param {string} chosen
   */
  const prepare = (request, chosen) => preview({ id, request: { ...request, offsets: place }, chosen, isPicked: true }, plan, (job) => {
    drafts.delete(draft);
    show(edit);
    jobs.add(job, 'this one');
  });

  /** @param {Letter} found */
  function startEdit(found) {
    show(plan);
    show(edit, editor(found, draft, (changes, chosen) => prepare({ action: 'replay', ...changes }, chosen)));
    edit.querySelector('textarea')?.focus();
  }

  /** @param {string} action */
  function startUnchanged(action) {
    show(edit);
    prepare({ action }, `${place}, as it is`);
  }

  /** @param {boolean} edits */
  async function load(edits) {
    try {
      const found = await letterAt(id, place);
      const acts = !found.resolved && may(id).letters;
      const obstacle = acts && await obstacleOf(id, place, found);
      const mayEdit = acts && may(id).payloads && (!obstacle || CURED_BY_EDIT.includes(obstacle));
      const origin = source(found);
      const state = h('div', { className: 'state' }, outcome(found.outcome, true));
      show(top, h('div', { className: 'lead' }, state, acts && h('div', { className: 'buttons' },
        !obstacle && h('button', { className: 'go', onclick: () => startUnchanged('merge') }, 'Retry'), mayEdit && h('button', { onclick: () => startEdit(found) }, 'Edit and replay'),
        h('button', { className: 'danger', onclick: () => startUnchanged('purge') }, 'Delete'))),
      obstacle && h('p', { className: 'note' }, `No retry is possible: ${whyStays(obstacle)}.`));
      if (found.resolved && found.outcome?.kind === 'UNKNOWN' && origin) {
        followRecord(id, found, origin, state);
      }
      show(body, details(id, found));
      show(edit);
      if (edits && mayEdit) {
        startEdit(found);
      }
    }
    catch (error) {
      const topics = error instanceof Failure && error.code === 400 && error.allowed;
      show(top, h('p', { className: 'bad', role: 'alert' }, topics ? `This address names the topic ${topic}, but the dead letters of ${id} are in ${topics.join(', ')}.` : explain(error)));
    }
  }

  if (topic) {
    load(isEdited || drafts.has(draft));
  }
  else {
    show(top, h('p', { className: 'bad' }, 'This address names no dead letter. It should end like trips-dlq-0@17.'));
  }
  return { content: [head(id, 'letters'), h('h2', {}, 'Dead letter ', place), top, edit, plan, jobs.element, body], update: async () => {
    if (await jobs.update() && jobs.areOver()) {
      await load(false);
    }
  } };
}
