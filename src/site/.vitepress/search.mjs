// What the search indexes, and how it ranks. The functions in `searchOptions` reach the browser as text, so they may use no name from outside.

import { readMentions } from './mentions.mjs';
import { withoutCopiedRows } from './rows.mjs';
import { termsOf } from './terms.mjs';

/** @typedef {{ id: string, title: string, titles: string[], text: string }} Section */

const mentions = readMentions();

/**
 * Returns the names that lead straight to a row: its own, and the short forms of a key or meter.
 * @param {string} title the first cell of the row
 * @returns {string[]}
 */
function namesOf(title) {
  const name = title.replace(/ \{.*/, '');
  if (name.startsWith('kafka_queue_')) {
    // Micrometer's name has no unit, and Prometheus has several series for a timer.
    return [name, name.replace(/_(total|seconds|bytes)$/, ''), ...['bucket', 'count', 'sum', 'max'].map((series) => `${name}_${series}`)];
  }
  // "max-attempts" stands for "retry.max-attempts", but a single word such as "topic" stands for no key.
  const ends = name.split('.').map((part, index, parts) => parts.slice(index).join('.'));
  return [name, name.replace(/^kafka-queue\./, ''), ...ends.filter((end) => /[.-]/.test(end))];
}

/**
 * Returns all that describes a section: its text, the links to it, and the headings above it. Its own heading counts ten times.
 * @param {Section} section
 * @returns {string}
 */
function textOf({ id, title, titles, text }) {
  const [page, anchor] = id.replace(/^\/[^/]+\//, '').replace('.html', '.md').split('#');
  const targets = titles.length > 0 ? [`${page}#${anchor}`] : [`${page}#${anchor}`, page];
  const links = targets.flatMap((target) => mentions.get(target) ?? []);
  return [...Array(10).fill(title), ...titles, ...links, text].join('\n').replace(/&#?\w+;/g, ' ');
}

/**
 * Returns one field of a section. Only the build calls this.
 * @param {Section} section
 * @param {string} field
 * @returns {any}
 */
function extractField(section, field) {
  const forUsers = /\/(start|concepts|recipes|operate|reference)\//.test(section.id);
  switch (field) {
    case 'names':
      return section.id.includes('#row-') ? [...new Set(namesOf(section.title))].join('\n') : undefined;
    case 'text':
      return forUsers ? textOf(section) : undefined;
    // The other pages go without pairs of words, which would double the size of the index.
    case 'words':
      return forUsers ? undefined : textOf(section);
    default:
      return section[/** @type {keyof Section} */ (field)];
  }
}

/** @type {import('minisearch').Options} */
const options = { fields: ['names', 'title', 'text', 'words'], extractField, tokenize: termsOf, processTerm: (term) => term };

/** @type {import('vitepress').DefaultTheme.LocalSearchOptions} */
export const search = {
  detailedView: true,
  _render: (source, page, markdown) => withoutCopiedRows(markdown.render(source, page)),
  miniSearch: {
    options,
    searchOptions: {
      // Whoever types the name of a row wants that row.
      boost: { names: 1000 },
      // Of two names, the longer one is meant: "dlq.search.timeout" rather than "timeout". A pair is often an accident, so it counts little.
      boostTerm: (term) => term.startsWith('=') ? 2 ** term.length : term.startsWith('+') ? 0.25 : 1,
      // Only the last word or a name can be unfinished, and a typing error in a short word would match many others.
      prefix: (term, index, terms) => /^=.*[._]/.test(term) || (/^\w/.test(term) && index === terms.length - 1),
      fuzzy: (term) => /^\w{7}/.test(term) && 1,
      weights: { prefix: 0.15, fuzzy: 0.15 },
      // A high k lets repeated words count, and thus the heading. The default d would put long sections first.
      bm25: { k: 4, b: 0.5, d: 0 },
      boostDocument: (id, term, stored) => {
        // What users need comes before the pages for maintainers, and before the list of all pages.
        if (!/\/(start|concepts|recipes|operate|reference)\//.test(id)) {
          return 0.03;
        }
        // A row is so short that each of its words would count too much.
        if (id.includes('#row-')) {
          return 0.6;
        }
        // If in doubt, a cure comes first, and the top of a page comes before its details.
        const isTop = Array.isArray(stored?.titles) && stored.titles.length === 0;
        return (id.includes('/troubleshooting') ? 1.5 : 1) * (isTop ? 1.2 : 1);
      }
    }
  }
};
