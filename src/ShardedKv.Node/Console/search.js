/** The search of a collection's values: its form, and the parameters of its request. */

import { h } from './dom.js';
import { searchForm } from './parts.js';
import { goTo, hashOf } from './route.js';
import { visibleLine } from './visible.js';

const matches = [
  ['is', 'is'], ['any', 'is any of, as a JSON list'], ['null', 'is null'], ['prefix', 'begins with'],
  ['from', 'is at least'], ['to', 'is at most, greatest first'],
];

/** `kept` has the earlier conditions, as the request's JSON without its brackets. @param {URLSearchParams} query */
export const searchIn = query => ({
  ...Object.fromEntries(['index', 'text', 'kept', 'sort', 'skip'].map(name => [name, query.get(name) ?? ''])),
  match: matches.find(([one]) => one === query.get('match'))?.[0] ?? 'is',
});

/** The node checks what was typed, so a list goes to it as it is. Empty if the form has no condition on an index. */
const conditionOf = ({ index, match, text }) => !index || (!text && match !== 'null') ? ''
  : `{"index":${JSON.stringify(index)},${
    match === 'null' ? '"is":null' : `"${match}":${match === 'any' ? text : JSON.stringify(text)}`}}`;

const withCondition = search => [conditionOf(search), search.kept].filter(Boolean).join(',');

export function parametersOf(search) {
  const [direction, sortedBy] = search.sort ? search.sort.split(' ') : [search.match === 'to' && 'descending'];
  const [conditions, shared] = [withCondition(search), { order: direction || null, offset: search.skip }];
  return conditions
    ? { ...shared, index: sortedBy, where: `[${conditions}]`, ...!search.index && { [search.match]: search.text } }
    : { ...shared, index: search.index || sortedBy, [search.match]: search.text };
}

/** @param {string} name @param {{name: string}[]} indexes */
export const valueSearch = (name, indexes, search) => [
  searchForm([
    ['Find by', 'index', search.index, [['', 'ID'], ...indexes.map(index => [index.name, index.name])]],
    ['Comparison', 'match', search.match, matches],
    ['Search for', 'text', search.text],
    ['Sort by', 'sort', search.sort, [['', 'the same'], ...indexes.flatMap(({ name: index }) =>
      [[`ascending ${index}`, index], [`descending ${index}`, `${index}, greatest first`]])]],
    ['Skip', 'skip', search.skip],
  ], values => goTo(hashOf('collection', { name, kept: search.kept, ...values }))),
  withCondition(search) && h('p', { key: 'conditions', class: 'pages' },
    search.kept && h('span', { class: 'name' }, 'Also: ', visibleLine(search.kept)),
    search.kept && h('a', { href: hashOf('collection', { name, ...search, kept: '' }) }, 'Remove these conditions'),
    conditionOf(search) && h('a',
      { href: hashOf('collection', { name, kept: withCondition(search), sort: search.sort, index: search.index }) },
      'Keep this condition, and add another')),
];
