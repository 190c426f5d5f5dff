// Gives each key, meter, finding and endpoint its own address, so that a search leads to its row and not to the top of a long table.

import { slug } from 'github-slugger';

/**
 * Adds an id to each row of a generated table.
 * @param {import('vitepress').MarkdownRenderer} markdown
 */
export function identifyRows(markdown) {
  markdown.core.ruler.push('identify-rows', ({ tokens }) => {
    const marker = tokens.findIndex((token) => token.type === 'html_block' && token.content.startsWith('<!-- generated:'));
    for (let index = marker; marker >= 0 && tokens[index].type !== 'table_close'; index++) {
      if (tokens[index].type === 'td_open' && tokens[index - 1].type === 'tr_open') {
        tokens[index - 1].attrSet('id', 'row-' + slug(tokens[index + 1].content.replace(/[./]/g, '-')));
      }
    }
  });
}

/**
 * Turns the first cell of these rows into a heading, because the search indexes the text below each heading.
 * @param {string} html
 * @returns {string}
 */
export function rowsAsHeadings(html) {
  return html.replace(/<tr id="(row-.+?)">\s*<td>(.*?)<\/td>/g, (row, id, name) => `<h6>${name.replace(/<.+?>/g, '')}<a href="#${id}"></a></h6>`);
}
