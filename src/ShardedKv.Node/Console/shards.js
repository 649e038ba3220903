/** All shards, in the order that somebody chose. */

import { may } from './caller.js';
import { cluster } from './cluster.js';
import { askToMove } from './changes.js';
import { h, show } from './dom.js';
import { isServed } from './judge.js';
import { shardLink } from './links.js';
import { movesOf } from './moves.js';
import { goTo } from './route.js';
import { signOf } from './signs.js';
import { counted, duration, figure, size, unknown } from './words.js';

/** Thousands of rows that change every second keep a processor busy, so they come only when they are asked for. */
const rowsFirst = 128;

const columns = [
  { field: 'shard', title: 'Shard', of: shard => -shard.shard },
  { field: 'group', title: 'Group', of: shard => -shard.group },
  { field: 'bytes', title: 'Size', of: shard => shard.bytes ?? -1, class: 'number wide' },
  { field: 'keys', title: 'Keys', of: shard => shard.keys ?? -1, class: 'number wide' },
  { field: 'requestsPerSecond', title: 'Requests/s', of: shard => shard.load?.requestsPerSecond ?? -1, class: 'number' },
  { field: 'writesPerSecond', title: 'Writes/s', of: shard => shard.load?.writesPerSecond ?? -1, class: 'number wide' },
  { field: 'meanMs', title: 'Latency', of: shard => shard.load?.meanMs ?? -1, class: 'number wide' },
];

let order = { text: '', shards: [] };

/** @param {Element} target @param {URLSearchParams} query */
export function showShards(target, query) {
  const { status } = cluster;
  const sort = columns.find(column => column.field === query.get('sort')) ?? columns[0];
  const group = status.groups.find(group => String(group.group) === query.get('group'));
  const rows = ordered(target, sort, status.shards.filter(shard => !group || shard.group === group.group), query.toString());
  const rowsMax = Number(query.get('rows')) || rowsFirst;
  const shown = rows.slice(0, rowsMax);
  const link = (changes) => {
    const next = new URLSearchParams(query);
    Object.entries(changes).forEach(([name, value]) => value === '' ? next.delete(name) : next.set(name, value));
    return `#shards?${next}`;
  };

  show(target,
    h('h1', { key: 'title' }, 'Shards'),
    h('p', { key: 'hint', class: 'hint' },
      'Each key belongs to one shard, and each shard to one group. ',
      'Request rates and mean latency cover the last 5 seconds.'),
    h('p', { key: 'filter' }, h('label', null, 'Group ',
      h('select', { onchange: event => goTo(link({ group: event.target.value })) },
        h('option', { value: '' }, 'all'),
        status.groups.filter(each => each.group !== 0).map(each => h('option', { value: each.group, selected: each === group }, `g${each.group}`))))),
    movesOf(status),
    status.shards.length === 0 && h('p', { key: 'unknown' }, 'This node does not know the shards yet.'),
    h('div', { key: 'shards', class: 'scroll' }, h('table', { id: 'shards' },
      h('thead', null, h('tr', null,
        columns.map(column => h('th', { class: column.class, 'aria-sort': column === sort ? column === columns[0] || column === columns[1] ? 'ascending' : 'descending' : null },
          h('a', { href: link({ sort: column.field }), title: 'Sort by this' }, column.title, column === sort && h('span', { 'aria-hidden': 'true' }, ' ▾')))),
        h('th', null, 'State'),
        h('th', { class: 'wide' }, h('span', { class: 'unseen' }, 'Operation')))),
      h('tbody', null, shown.map(shard => h('tr', { key: shard.shard },
        h('th', { scope: 'row' }, shardLink(shard.shard)),
        h('td', null, `g${shard.group}`),
        h('td', { class: 'number wide' }, size(shard.bytes)),
        h('td', { class: 'number wide' }, shard.keys?.toLocaleString('en') ?? unknown),
        h('td', { class: 'number' }, figure(shard.load?.requestsPerSecond)),
        h('td', { class: 'number wide' }, figure(shard.load?.writesPerSecond)),
        h('td', { class: 'number wide' }, shard.load ? duration(shard.load.meanMs) : unknown),
        h('td', null, stateOf(status, shard)),
        h('td', { class: 'wide' }, may('operate') && h('button',
          { type: 'button', 'aria-label': `Move s${shard.shard}`, onclick: () => askToMove(shard.shard) },
          'Move…'))))))),
    shown.length < rows.length && h('p', { key: 'more' }, `${shown.length} of ${counted(rows.length, 'shard')}. `, h('a', { href: link({ rows: 4 * rowsMax }) }, 'Show more')));

  // Once somebody has chosen, the attribute counts no more, and the browser's "Back" changes only that.
  const filter = target.querySelector('select');
  const chosen = String(group?.group ?? '');
  if (filter.value !== chosen) {
    filter.value = chosen;
  }
}

/** Rows stand still while somebody points at one: a click must not meet another shard than the eye. */
function ordered(target, sort, shards, text) {
  const isHeld = text === order.text && target.querySelector('#shards tbody:is(:hover, :focus-within)');
  if (isHeld) {
    const places = new Map(order.shards.map((shard, index) => [shard, index]));
    return shards.sort((a, b) => places.get(a.shard) - places.get(b.shard));
  }

  const sorted = shards.sort((a, b) => sort.of(b) - sort.of(a) || a.shard - b.shard);
  order = { text, shards: sorted.map(shard => shard.shard) };
  return sorted;
}

/** @returns {['ok' | 'busy' | 'failure', string]} */
export function shardState(status, shard) {
  return !isServed(status, shard) ? ['failure', 'not served']
    : status.groups.some(group => group.group === shard.group && group.refusesWrites) ? ['failure', 'writes refused']
    : shard.copy ? ['busy', `moving to g${shard.copy.to}`]
    : shard.state !== 'Serving' ? ['busy', 'handing off']
    : ['ok', 'served'];
}

function stateOf(status, shard) {
  const [level, words] = shardState(status, shard);
  return [signOf(level), h('span', { class: level === 'ok' ? 'obvious' : null }, ` ${words}`)];
}
