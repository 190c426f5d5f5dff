// Prepares the rows of tables for the search and for phones.

import { slug } from 'github-slugger';

/**
 * Adds an id to each row of a generated table, so that a search leads to a key, meter or finding, and not to the top of its table.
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
 * Gives each cell the heading of its column, which a phone shows above the cell.
 * @param {import('vitepress').MarkdownRenderer} markdown
 */
export function labelCells(markdown) {
  markdown.core.ruler.push('label-cells', ({ tokens }) => {
    /** @type {string[]} */
    const headings = [];
    let column = 0;
    tokens.forEach((token, index) => {
      if (token.type === 'tr_open') {
        column = 0;
      } else if (token.type === 'th_open') {
        headings[column++] = (tokens[index + 1].children ?? []).map((child) => child.content).join('');
      } else if (token.type === 'td_open') {
        token.attrSet('data-label', headings[column++]);
      }
    });
  });
}

/**
 * Turns the first cell of each row with an id into a heading, because the search indexes the text below each heading.
 * @param {string} html
 * @returns {string}
 */
export function rowsAsHeadings(html) {
  return html.replace(/<tr id="(row-.+?)">\s*<td.*?>(.*?)<\/td>/g, (row, id, name) => `<h6>${name.replace(/<.+?>/g, '')}<a href="#${id}"></a></h6>`);
}
