/** The building blocks that several views have in common. */

import { h } from './dom.js';

/** @param {string} id @param {string} title */
export const section = (id, title, ...content) =>
  h('section', { key: id, 'aria-labelledby': id }, h('h2', { id }, title), content);

export const hint = (...words) => h('p', { class: 'hint' }, words);

/**
 * @template Row
 * @param {Row[]} rows
 * @param {(row: Row) => unknown} keyOf
 * @param {[title: unknown, cell: (row: Row) => unknown, classes?: string][]} columns The first one names the row.
 */
export const table = (rows, keyOf, columns) => h('div', { class: 'scroll' }, h('table', null,
  h('thead', null, h('tr', null, columns.map(([title, , classes]) => h('th', { class: classes }, title)))),
  h('tbody', null, rows.map(row => h('tr', { key: keyOf(row) }, columns.map(([, cell, classes], place) =>
    place === 0 ? h('th', { scope: 'row', class: classes }, cell(row)) : h('td', { class: classes }, cell(row))))))));

/** @param {[name: string, value: unknown][]} pairs */
export const facts = pairs => h('dl', { class: 'pairs' },
  pairs.map(([name, value]) => h('div', null, h('dt', null, name), h('dd', null, value))));

/**
 * @param {[label: string, name: string, value: string, options?: [string, string][]][]} fields
 * @param {(values: Record<string, string>) => void} find
 */
export function searchForm(fields, find, action = 'Find') {
  const onsubmit = event => {
    event.preventDefault();
    find(Object.fromEntries(new FormData(event.target)));
  };

  // What was typed stays in a field whatever its attribute says, so other values get another form.
  const key = JSON.stringify(fields);
  return h('form', { key, class: 'search', role: 'search', onsubmit },
    fields.map(
      ([label, name, value, options]) => options ? choice(label, name, options, value) : h('label', null, label,
      h('input', { name, value, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' }))),
    h('button', { type: 'submit', class: 'main' }, action));
}

/** A column of a table that is stacked on a narrow screen, where each cell needs its own label. */
export const column = (title, cell, classes) =>
  [title, row => [h('span', { class: 'label' }, `${title} `), cell(row)], classes];

export const button = (words, onclick, classes) => h('button', { type: 'button', class: classes, onclick }, words);

/** A row of buttons and links. Those that are false are left out. */
export const actions = (...items) => h('p', { key: 'actions', class: 'actions' }, items);

/** @param {string} label @param {string} name @param {[value: string, words: string][]} options @param {string} [chosen] */
export const choice = (label, name, options, chosen) => h('label', null, label,
  h('select', { name }, options.map(([value, words]) => h('option', { value, selected: value === chosen }, words))));
