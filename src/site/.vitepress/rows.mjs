// Prepares the rows of tables for the search and for phones.

import { slug } from 'github-slugger';

/**
 * Makes each row of a generated table a hit of its own, so that a search leads to a key, meter or finding, and not to the top of its table.
 * VitePress indexes and quotes only what follows a heading. So each row gets an id, and a hidden copy under a heading that links to that id.
 * @param {import('vitepress').MarkdownRenderer} markdown
 */
export function identifyRows(markdown) {
  markdown.core.ruler.after('block', 'identify-rows', ({ tokens, Token }) => {
    const marker = tokens.findIndex((token) => token.type === 'html_block' && token.content.startsWith('<!-- generated:'));
    if (marker < 0) {
      return;
    }
    /** @param {string} content */
    const html = (content) => Object.assign(new Token('html_block', '', 0), { content });
    /** @param {string} content */
    const inline = (content) => Object.assign(new Token('inline', '', 0), { content, children: [] });
    /** @param {number} row */
    const cellsOf = (row) => tokens.slice(row, tokens.findIndex((token, index) => index > row && token.type === 'tr_close'))
      .filter((token) => token.type === 'inline').map((token) => token.content);

    const end = tokens.findIndex((token, index) => index > marker && token.type === 'table_close');
    const [head, ...rows] = [...tokens.keys()].slice(marker, end).filter((index) => tokens[index].type === 'tr_open');
    const headings = cellsOf(head);
    const copies = rows.flatMap((row) => {
      const [name, ...cells] = cellsOf(row);
      const id = 'row-' + slug(name.replace(/[./]/g, '-'));
      tokens[row].attrSet('id', id);
      return [
        html(`<h6>${markdown.utils.escapeHtml(name.replaceAll('`', ''))}<a href="#${id}"></a></h6>`),
        ...cells.flatMap((cell, column) => cell ? [html(`<p class="cell" data-label="${headings[column + 1]}">`), inline(cell), html('</p>\n')] : [])
      ];
    });
    // The copies end their section, because any text after them would count as part of the last row.
    const next = tokens.findIndex((token, index) => index > end && token.type === 'heading_open');
    tokens.splice(next < 0 ? tokens.length : next, 0, html('<div hidden>'), ...copies, html('</div>\n'));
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
 * Removes the rows that have a copy, so that the search does not find each of them twice.
 * @param {string} html
 * @returns {string}
 */
export function withoutCopiedRows(html) {
  return html.replace(/<tr id="row-.*?<\/tr>/gs, '');
}
