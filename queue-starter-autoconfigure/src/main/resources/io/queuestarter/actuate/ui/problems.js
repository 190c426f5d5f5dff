// Puts what the endpoints say to scripts into the words of the page's forms and buttons.

import { readable } from './words.js';

/** @type {Record<string, string>} the label of each parameter */
const FIELDS = { from: 'Since', to: 'Before', offsets: 'Dead letters', kind: 'Exception', exception: 'Exception', reason: 'Reason', deadLetterReason: 'Reason', key: 'Key',
  contains: 'Text', header: 'Header', record: 'Id, or position', headers: 'Headers to change', rate: 'Letters a second', duration: 'Duration', name: 'Name', tenant: 'Tenant' };

/** @type {Record<string, string>} */
const BUTTONS = { 'skip-key': 'Skip the key', 'dead-letter-key': 'Dead-letter the key', 'skip-failing-keys': 'Skip all failing keys',
  'dead-letter-failing-keys': 'Dead-letter all failing keys', 'cancel-key': 'Stop', 'skip-tenant': 'Skip', 'dead-letter-tenant': 'Dead-letter', 'cancel-tenant': 'Stop' };

/** Marks a sentence that helps only with a request of one's own. */
const FOR_SCRIPTS = /\bqueue(?:s\/|dlq|jobs|search)|endpoint queues|planId|dryRun|same request|parameter '|removes this notice/;

/** @type {Record<string, string>} by the type of a problem */
const HINTS = { 'queue/job-running': 'Wait until it ends, or cancel it under Jobs.', 'queue/unknown-plan': 'Nothing was done. Start the action again, for a new plan.',
  'queue/plan-carried-out': '', 'queue/no-such-record': '"Find a record" shows where it is now.', 'queue/not-first-of-key': '"Keys" shows the first record.' };

/** @param {string} text of an endpoint */
export const inPageWords = (text) => readable(text.split(/(?<=\.) /).filter((sentence) => !FOR_SCRIPTS.test(sentence)).join(' '))
  .replace(/'?\b((?:skip|dead-letter|cancel)-(?:key|failing-keys|tenant))\b'?/g, (all, action) => action in BUTTONS ? `"${BUTTONS[action]}"` : all)
  .replace(/\baction (?=")/g, 'button ').replace(/'(from|exception)'/g, (all, name) => `"${FIELDS[name]}"`);

/** @param {Partial<Problem>} problem */
function invalid({ parameter, detail = '', hint, allowed }) {
  // Each form has its own label for a value.
  const label = parameter === 'value' ? 'The new value' : parameter && parameter in FIELDS && `"${FIELDS[parameter]}"`;
  const said = label ? detail.replace(`'${parameter}'`, label) : detail;
  const choices = (allowed ?? []).filter((choice) => !/^'configured'|omit /.test(choice)).map(inPageWords);
  // The page has converted these two from the local time. Other values stay as they were typed.
  return [parameter === 'from' || parameter === 'to' ? readable(said) : said, hint, choices.length > 0 && `Allowed: ${choices.join('; ')}.`];
}

/** @param {Partial<Problem>} problem of an endpoint */
export function textOf(problem) {
  const { type = '', detail = '', hint, allowed } = problem;
  if (type === 'queue/confirm') {
    return `The confirmation does not match; nothing was done. Type: ${allowed?.[0]}`;
  }
  const parts = type === 'queue/invalid-parameter' ? invalid(problem)
    : [inPageWords(detail) || (type === 'queue/unknown-plan' ? 'The plan has expired.' : detail), HINTS[type] ?? inPageWords(hint ?? '')];
  return parts.filter(Boolean).map((part) => String(part).replace(/(?<![.?])$/, '.')).join(' ');
}
