// Derives the navigation from the manual's index, so that the pages are listed in one place.

import { readFileSync } from 'node:fs';

/** @typedef {import('vitepress').DefaultTheme.SidebarItem} Item */

/**
 * Reads the index: a second-level heading starts a part, a third-level one a group, and each item of a list is a page.
 * @returns {Item[]}
 */
export function readParts() {
  /** @type {Item[]} */
  const parts = [];
  /** @type {Item[]} */
  let pages = [];
  for (const line of readFileSync(new URL('../../docs/README.md', import.meta.url), 'utf8').split(/\r?\n/)) {
    const heading = /^(###?) (.+)/.exec(line);
    const page = /^- \[(.+?)\]\((.+?)\.md\)/.exec(line);
    if (heading) {
      pages = [];
      const siblings = heading[1] === '##' ? parts : parts.at(-1)?.items;
      siblings?.push({ text: heading[2], collapsed: parts.length > 0, items: pages });
    } else if (page) {
      pages.push({ text: page[1], link: '/' + page[2].replace('README', '') });
    }
  }
  return parts;
}
