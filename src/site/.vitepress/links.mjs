// The Markdown files link to each other as files of the repository. This turns those links into addresses of the site.

import { existsSync } from 'node:fs';
import { posix } from 'node:path';

export const REPOSITORY = 'https://github.com/queuestarter/queue-starter';

const DOCS = 'src/docs/';

/**
 * Returns the address on the site, or in the repository if the file is not part of the manual.
 * @param {string} link
 * @param {string} page the path of the page within the manual
 * @returns {string}
 */
function addressOf(link, page) {
  if (/^(\w+:|#)/.test(link)) {
    return link;
  }
  const target = posix.join(DOCS, posix.dirname(page), link);
  const [file] = target.split('#');
  if (!existsSync(new URL('../../../' + file, import.meta.url))) {
    throw new Error(`${DOCS}${page} links to '${link}', but ${file} does not exist`);
  }
  return file.startsWith(DOCS) && file.endsWith('.md') ? link.replace('README.md', 'index.md') : `${REPOSITORY}/blob/main/${target}`;
}

/** @param {import('vitepress').MarkdownRenderer} markdown */
export function adaptLinks(markdown) {
  markdown.core.ruler.push('adapt-links', (state) => {
    for (const token of state.tokens.flatMap((block) => block.children ?? [])) {
      if (token.type === 'link_open') {
        token.attrSet('href', addressOf(token.attrGet('href') ?? '', state.env.relativePath));
      }
    }
  });
}
