// Builds elements. All values become text nodes, never markup.

import { markFocus } from './focus.js';
import { readable } from './words.js';

/**
 * Creates an element.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {...Content} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function h(tag, properties = {}, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...nodes(children));
  return element;
}

/**
 * @param {Content} content
 * @returns {(Node | string)[]}
 */
function nodes(content) {
  if (Array.isArray(content)) {
    return content.flatMap(nodes);
  }
  return content === null || content === undefined || content === false ? [] : [typeof content === 'number' ? String(content) : content];
}

/**
 * Replaces the content of an element. The focus keeps its place, and elements with an id stay unfolded.
 * @param {HTMLElement} parent
 * @param {...Content} children
 */
export function show(parent, ...children) {
  const restoreFocus = markFocus();
  const unfolded = new Set([...parent.querySelectorAll('details[open][id]')].map((details) => details.id));
  parent.replaceChildren(...nodes(children));
  parent.querySelectorAll('details').forEach((details) => {
    details.open ||= unfolded.has(details.id);
  });
  restoreFocus();
}

/** @param {...Content} children */
export const quiet = (...children) => h('p', { className: 'quiet' }, children);

/**
 * A table. The name of a column of numbers starts with '#'.
 * @param {string} caption
 * @param {string[]} names of its columns; a last one named 'Control' is left out if it is empty
 * @param {Content[][]} rows
 * @param {string} empty shown instead of a table without rows
 * @param {string[]} ids of the rows. With them, the rows below one stay put if it shrinks or leaves
 */
export function table(caption, names, rows, empty = '', ids = []) {
  const columns = names.at(-1) === 'Control' && !rows.some((row) => row[names.length - 1]) ? names.slice(0, -1) : names;
  if (rows.length === 0) {
    return quiet(empty);
  }
  const head = columns.map((column) => h('th', { scope: 'col', className: column.startsWith('#') ? 'number' : column === 'Control' ? 'control' : '' }, column.replace('#', '')));
  const body = rows.map((row) => h('tr', {}, columns.map((column, index) => {
    const cell = h('td', { className: column.startsWith('#') ? 'number' : 'wrap' }, row[index]);
    // Narrow screens show the name of the column beside the value.
    cell.dataset.column = column.replace('#', '');
    return cell;
  })));
  ids.forEach((id, index) => body[index].id = `${caption}-${id}`);
  const all = withGaps(body, columns.length);
  all.forEach(keepHeight);
  return h('div', { className: 'table' }, h('table', { ariaLabel: caption }, h('thead', {}, h('tr', {}, head)), h('tbody', {}, all)));
}

/**
 * While the user works in a table, a row that has left leaves a gap. Otherwise the next row's buttons would move under the pointer.
 * @param {HTMLElement[]} rows
 * @param {number} width in columns
 */
function withGaps(rows, width) {
  const old = rows.map(({ id }) => document.getElementById(id));
  if (!old.find(Boolean)?.parentElement?.matches(':hover, :has(:focus-visible), body:has(dialog) *')) {
    return rows;
  }
  return rows.flatMap((row, index) => {
    const gaps = [];
    for (let above = old[index]?.previousElementSibling; above && !old.some((kept) => kept === above); above = above.previousElementSibling) {
      gaps.unshift(h('tr', { id: above.id }, h('td', { colSpan: width, className: 'quiet' }, 'No longer listed')));
    }
    return [...gaps, row];
  });
}

/** @param {HTMLElement} row a replacement for the one with its id */
function keepHeight(row) {
  const old = document.getElementById(row.id);
  row.dataset.width = String(innerWidth);
  if (old?.dataset.width === row.dataset.width) {
    row.style.setProperty('--least', old.querySelector('details[open]') ? old.style.getPropertyValue('--least') : old.getBoundingClientRect().height + 'px');
  }
}

/**
 * Names and their values. Those without a value are left out.
 * @param {Record<string, Content>} all
 * @param {Partial<HTMLElement>} properties
 */
export const facts = (all, properties = {}) => h('dl', { className: 'facts', ...properties },
  Object.entries(all).map(([name, fact]) => fact && h('div', {}, h('dt', {}, name), h('dd', {}, fact))));

/**
 * A bar of parts, each with a class and a size.
 * @param {string} label the same in words
 * @param {[string, number][]} parts
 */
export function bar(label, parts) {
  const shown = parts.filter(([, size]) => size > 0);
  const total = shown.reduce((sum, [, size]) => sum + size, 0);
  return h('div', { className: 'bar', role: 'img', ariaLabel: label, title: label }, shown.map(([kind, size]) => {
    const part = h('span', { className: kind });
    part.style.width = 100 * size / total + '%';
    return part;
  }));
}

/**
 * Explains the colours of bars.
 * @param {Record<string, string>} texts by class
 */
export const legend = (texts) => h('p', { className: 'quiet legend' }, Object.entries(texts).map(([kind, text]) => h('span', {}, h('span', { className: 'key ' + kind }), text)));

/** @param {...string} parts */
export const link = (...parts) => '#/' + parts.map(encodeURIComponent).join('/');

/** @param {[string, string][]} choices pairs of value and text */
export const select = (choices) => h('select', {}, choices.map(([value, text]) => h('option', { value }, text)));

/**
 * A text, with its shell commands in a block of their own.
 * @param {string} text
 */
export function withCommands(text) {
  const start = text.search(/\n(kafka-|echo )/);
  return start < 0 ? readable(text) : [readable(text.slice(0, start)), h('pre', { tabIndex: 0 }, text.slice(start + 1))];
}
