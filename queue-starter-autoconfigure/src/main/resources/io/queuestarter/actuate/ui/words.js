// Numbers, times and states in words.

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const precise = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });

/** @param {number} value */
export const number = (value) => (value < 10 ? precise : whole).format(value);

/**
 * @param {number} count
 * @param {string} noun in the singular
 */
export const some = (count, noun) => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;

/** @param {string} text a time in the format of ISO 8601 */
export function time(text) {
  const date = new Date(text);
  return date.toDateString() === new Date().toDateString() ? date.toLocaleTimeString() : date.toLocaleString();
}

/** @param {string} text a duration such as PT1H2M3.5S */
export function seconds(text) {
  const [, hours = 0, minutes = 0, rest = 0] = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(text) ?? [];
  return Number(hours) * 3600 + Number(minutes) * 60 + Number(rest);
}

/**
 * PT1H2M3.5S becomes '1 h 2 min'.
 * @param {string} text
 */
export function duration(text) {
  const all = Math.floor(seconds(text));
  const parts = { d: Math.floor(all / 86400), h: Math.floor(all / 3600) % 24, min: Math.floor(all / 60) % 60, s: all % 60 };
  return Object.entries(parts).filter(([, value]) => value > 0).slice(0, 2).map(([unit, value]) => value + ' ' + unit).join(' ') || '0 s';
}

/**
 * Unlike an age, a limit is never rounded.
 * @param {string} text
 */
export function exactly(text) {
  const all = seconds(text);
  return Number.isInteger(all) && (all < 3600 || all % 3600 === 0) ? duration(text) : `${all} s`;
}

/**
 * Puts the durations and times in a text of the queue into words: PT12.767S becomes '12 s'.
 * @param {string} text
 */
export const readable = (text) => text.replace(/\bPT(?=\d)(?:\d+H)?(?:\d+M)?(?:[\d.]+S)?\b/g,
  (found) => seconds(found) < 1 ? exactly(found) : duration(found)).replace(/\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, time);

/** @param {string} text the age of a report */
export const upTo = (text) => `The figures are up to ${duration(`PT${Math.max(1, Math.ceil(seconds(text)))}S`)} old.`;

/**
 * @param {string} text
 * @param {number} longest
 */
export const brief = (text, longest) => text.length > longest ? text.slice(0, longest) + ' ...' : text;

/** @param {string} type the name of a class */
export const shortName = (type) => type.replace(/.*[.$](?=\D)/, '');

/** @param {string} name a constant such as NOT_READ */
export const plain = (name) => name.toLowerCase().replaceAll('_', ' ');

/** @type {Record<string, string>} */
const WAITS = { SLOT: 'waits for a slot', KEY: 'waits for an earlier record', RATE: 'waits for the rate limit', RETRY: 'waits for its next attempt',
  RETRY_AFTER: 'waits for its retry delay', OUTAGE: 'waits for the end of an outage', PAUSE: 'waits for the end of the pause',
  SCHEDULE: 'waits for its scheduled time', ZONE: 'waits for its own zone', FETCH: 'is being fetched again', MOVE: 'is being moved',
  DEAD_LETTER: 'is being dead-lettered', FOREIGN_LANE: 'waits for an instance that serves its lane', UNREADABLE: 'needs a later version',
  UNKNOWN: 'waits for a reason that only a later version knows',
  TENANT: 'waits for the limit of its tenant', SUSPECT: 'waits to run alone after a crash',
  HANDOVER: 'still runs on the former owner of its partition',
  CALL: 'waits for an earlier call that has not returned',
  CONNECTION: 'waits in its handler for a database connection',
  INBOX: 'is too old, and waits for the inbox',
  RESULT: 'waits for the result of its listener' };

/** @param {string} reason what a record waits for */
export const waits = (reason) => WAITS[reason] ?? 'waits for: ' + plain(reason);
