// How the search reads pages and questions. VitePress sends the functions in `miniSearch` to the browser as text, so they may use no name from outside.

import { rowsAsHeadings } from './rows.mjs';

/**
 * Splits a text into words. A name such as `max-in-flight` also counts as a whole, so that it finds its own description first.
 * @param {string} text
 * @returns {string[]}
 */
function tokenize(text) {
  const words = text.match(/[\p{L}\p{N}]+/gu) ?? [];
  const names = text.match(/[\p{L}\p{N}]+([-_][\p{L}\p{N}]+)+/gu) ?? [];
  return [...words, ...names.filter((name) => !/^(dead-letter|kafka-queue)/i.test(name))];
}

/**
 * Returns the terms under which a word is indexed and searched: none for a filler, and otherwise the stems of the manual's words for it.
 * @param {string} word
 * @returns {string[]}
 */
function processTerm(word) {
  const fillers = 'a an and are as at be by can do does for from how i if in is it its me my of on or should so that the there this to we what when where which why will with you your';
  const synonyms = new Map(Object.entries({
    autoscale: 'scale',
    autoscaling: 'scale',
    backoff: 'retry delay',
    dedup: 'duplicate',
    deduplicate: 'duplicate',
    dlq: 'dlq dead letter',
    dlt: 'dlq dead letter',
    idempotent: 'idempotency',
    message: 'record',
    messages: 'record',
    metric: 'meter',
    metrics: 'meter',
    property: 'configuration',
    properties: 'configuration',
    redrive: 'merge',
    replay: 'merge',
    reprocess: 'merge',
    throttle: 'rate limit',
    ui: 'web page'
  }));
  const lower = word.toLowerCase();
  if (fillers.split(' ').includes(lower)) {
    return [];
  }
  // "Retry", "retries" and "retried" become one term.
  return (synonyms.get(lower) ?? lower).split(' ').map((each) => each.replace(/(?<=\w{3})(ie[sd]|y|ing|e[sd]?|(?<!s)s)$/, ''));
}

/** @type {import('vitepress').DefaultTheme.LocalSearchOptions} */
export const search = {
  detailedView: true,
  _render: (source, page, markdown) => rowsAsHeadings(markdown.render(source, page)),
  miniSearch: {
    options: { tokenize, processTerm },
    searchOptions: {
      // Only the last word can be unfinished, and a typing error in a short word would match many others.
      prefix: (term, index, terms) => index === terms.length - 1,
      fuzzy: (term) => term.length > 6 && 1,
      // The default bonus for each matching word would put long sections first.
      bm25: { k: 1.2, b: 0.75, d: 0 },
      boostDocument: (id, term) => {
        // A row comes first if its name is searched, but not for each word that it contains.
        if (id.includes('#row-')) {
          return /[-_]/.test(term) ? 2 : 0.4;
        }
        // What users need comes before the pages for maintainers, and before the list of all pages.
        return /\/(start|concepts|recipes|operate|reference)\//.test(id) ? 1 : 0.2;
      }
    }
  }
};
