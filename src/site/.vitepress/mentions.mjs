// Collects the words with which the manual links to each section. They often name a need or symptom that the section's heading does not.

import { globSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const DOCS = new URL('../../docs/', import.meta.url);

const LINK = /(?<!!)\[([^\]]+)\]\(([^)]+)\)/g;

/**
 * Returns the texts of all links by their target, such as `concepts/order.md#only-the-newest`.
 * If a link begins a list item or a cell, as in the index and the table of symptoms, its whole line describes the target, and counts three times.
 * @returns {Map<string, string[]>}
 */
export function readMentions() {
  /** @type {Map<string, string[]>} */
  const mentions = new Map();
  for (const page of globSync(['README.md', '{start,concepts,recipes,operate,reference}/*.md'], { cwd: DOCS })) {
    for (const line of readFileSync(new URL(page, DOCS), 'utf8').split('\n')) {
      for (const { 1: text, 2: link, index } of line.matchAll(LINK)) {
        const target = link.startsWith('#') ? page + link : posix.join(posix.dirname(page), link);
        const leads = /^(-|\|[^|]*\|) $/.test(line.slice(0, index));
        mentions.getOrInsert(target, []).push(...leads ? Array(3).fill(line.replace(LINK, '$1')) : [text]);
      }
    }
  }
  return mentions;
}
