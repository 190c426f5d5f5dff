// Turns pages and questions into the terms that the search compares.

/**
 * Returns the terms of a text. There are four kinds:
 *
 * - the stem of each word: `retr` for "retry", "retries" and "retried";
 * - each two neighbouring stems, in either order: `+queu+stuck` for "stuck queue" and for "the queue is blocked";
 * - all stems of a heading or question, so that a heading which says just that comes first: `#queu+stuck`;
 * - the name of a row, as written and without its punctuation: `==retry.max-attempts` and `==retrymaxattempts`.
 *   With only one sign, the word "timeout" would match the name `timeout` as a typing error.
 *
 * VitePress sends this function to the browser as text, so it may use no name from outside.
 * @param {string} text
 * @param {string} [field] the field of the index, or nothing for a question
 * @returns {string[]}
 */
export function termsOf(text, field) {
  const fillers = new Set(`a an and are as at be been being by can did do does for from get gets got has have how i if in into is it its keep keeps
    me my of on or our s should so that the there this to use using was we were what when where which why will with you your`.split(/\s+/));

  // On the left are the manual's words, and on the right those that other products and their users have for the same thing.
  const thesaurus = {
    'acknowledge': 'ack',
    'batch': 'bulk',
    'busy key': 'hot key',
    'configuration': 'config, configure, property, setting',
    'crash': 'crash loop, crashloopbackoff',
    'dead letter': 'dlq, dlt, deadletter, dead letter queue, parking lot',
    'debounce': 'coalesce, conflate',
    'duplicate': 'at least once, dedup, dedupe, deduplicate, exactly once, idempotent, twice',
    'fail': 'error',
    'failing record': 'poison pill, poison message',
    'get started': 'quick start, quickstart, tutorial',
    'grow': 'increase, rise',
    'handler': 'listener',
    'memory': 'oom, out of memory, outofmemoryerror',
    'merge': 'redrive, reprocess, requeue',
    'meter': 'metric',
    'move': 'advance, progress',
    'order': 'fifo, sequential',
    'permission': 'acl',
    'process': 'consume',
    'queue': 'consumer',
    'rate limit': 'throttle',
    'record': 'message',
    'retry delay': 'backoff',
    'scale': 'autoscale, hpa',
    'send': 'publish, produce, enqueue',
    'stuck': 'blocked, frozen, freeze, hang, hung, stalled',
    'timeout': 'time out',
    'tls': 'ssl',
    'too old': 'ttl, expiry, expire, stale',
    'turn off': 'disable',
    'web page': 'ui, web ui, gui'
  };

  /** @param {string} word */
  const stem = (word) => word
    .replace(/(?<=\w{4})our/, 'or')
    .replace(/(?<=\w{3})is(?=e|ing|ation)/, 'iz')
    .replace(/(?<=\w{2}[^su])s$/, '')
    .replace(/(?<=tion)al$/, '')
    .replace(/(?<=\w{4})enc[ey]$/, 'ent')
    .replace(/(?<=\w{4})(ation|at(e|ed|ing)|ur(e|ed|ing|ation))$|(?<=\w{3})(ied?|y|ying|ing|ed?)$/, '')
    .replace(/(?<=\w{2}([^l\d]))\1$|(?<=\w{4}l)l$/, '');

  /** @param {string} phrase */
  const wordsOf = (phrase) => phrase.toLowerCase().replace(/(can)?n['’]t\b|\bcannot\b/g, ' not').match(/[\p{L}\p{N}]+/gu) ?? [];

  /** @param {string} phrase */
  const stemsOf = (phrase) => wordsOf(phrase).filter((word) => !fillers.has(word)).map(stem).join(' ');

  const translations = new Map(Object.entries(thesaurus).flatMap(([ours, theirs]) => theirs.split(',').map((each) => [stemsOf(each), stemsOf(ours)])));
  const foreign = new RegExp(`\\b(${[...translations.keys()].sort((a, b) => b.length - a.length).join('|')})\\b`, 'g');

  // The prefix of all keys and meters says nothing about any of them.
  const clauses = text.replace(/kafka[-_.]queue[-_.]/gi, '').split(/[.?!:,;]\s|\n/)
    .map((clause) => stemsOf(clause).replace(foreign, (each) => translations.get(each) ?? each).match(/\S+/g) ?? []);
  const stems = clauses.flat();
  const pairs = clauses.flatMap((clause) => clause.slice(1).map((each, index) => '+' + [clause[index], each].sort().join('+')));
  const heading = '#' + stems.toSorted().join('+');

  switch (field) {
    case 'names':
      return text.split('\n').flatMap((name) => ['==' + wordsOf(name).join(''), '==' + name.toLowerCase()]);
    case 'title':
      // A heading of one word, such as "Security" in the page about push requests, means little without its page.
      return stems.length > 1 ? [heading] : [];
    case 'text':
      return [...pairs, ...stems];
    case 'words':
      return stems;
  }

  // Words that are joined by a dot or underscore may be a name. So may the whole question, up to a value or tags.
  const joined = text.toLowerCase().match(/[\w-]+[._][^\s=:,`?]*/g) ?? [];
  const candidates = [text.replace(/\s*(=|:|(?<!\/)\{).*/, ''), ...joined];
  const names = candidates.flatMap((candidate) => {
    const words = wordsOf(candidate);
    // In "kafka-queue.listeners.trip-billing.timeout", only the index knows where the id ends. So each end counts as a name.
    const hasPrefix = /^\W*(kafka.?queue|defaults|listeners|lanes.named)[._[]/i.test(candidate);
    return words.map((word, index) => '==' + words.slice(index).join('')).slice(0, hasPrefix ? undefined : 1);
  });
  // The last word comes last, because it may be unfinished.
  return [...new Set([...names, ...joined.map((name) => '==' + name), heading, ...pairs, ...stems])];
}
