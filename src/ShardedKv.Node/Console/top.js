/** The busiest and the largest keys. */

import { read } from './api.js';
import { fieldOf, to64 } from './bytes.js';
import { may, mayList, ownPrefixes, prefixesWith } from './caller.js';
import { problemOf } from './dialog.js';
import { h, show } from './dom.js';
import { keyLink, linked, shardLink } from './links.js';
import { hint, searchForm, section, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { goTo, hashOf, here, redraw } from './route.js';
import { clock, figure, size, some, span } from './words.js';

const rowsMax = 20;
/** A shard's keys are picked from so many of the cluster's, which is all that the node gives. */
const ranksMax = 100;
const busiestMs = 2000;
/** A search notices within this time that its page was left. */
const stepMs = 500;

const keyOf = row => to64(fieldOf(row, 'key'));
const keyColumn = ['Key', row => keyLink(fieldOf(row, 'key')), 'text'];
const shardColumn = ['Shard', row => shardLink(row.shard)];

/** The last search for the largest keys; null if there was none. */
let search = null;

/** @param {Element} target @param {URLSearchParams} query */
export function showTop(target, query) {
  const prefix = query.get('prefix') || (ownPrefixes()[0] ?? '');
  search = search?.prefix === prefix ? search : null;
  show(target,
    h('div', { key: 'title', class: 'title' },
      h('h1', null, 'Busiest and largest keys'), h('a', { href: hashOf('keys', { prefix }) }, 'Browse keys')),
    searchForm([['Begins with', 'prefix', prefix]], values => goTo(hashOf('top', values)), 'Show'),
    h('div', { key: 'both', class: 'beside' },
      section('busiest', 'Busiest keys', busiestKeys(prefix)),
      section('largest', 'Largest keys',
        mayList(prefix) ? largestKeys(prefix) : hint('Your roles do not let you list the keys with this prefix.'))));
}

/** @param {string} prefix @param {number} [shard] Without it, the keys of all shards count. */
export function busiestKeys(prefix, shard) {
  if (!may('monitor') || prefixesWith('read').length === 0) {
    return hint('To see them, you need the rights to monitor the cluster and to read keys.');
  }

  const isAll = shard === undefined;
  const ask = () => read('hot-keys', { prefix, limit: isAll ? rowsMax : ranksMax });
  return drawRemote(remote('busiest', prefix, ask, busiestMs), 'The busiest keys', ({ keys, missingNodes }) => {
    const rows = keys.filter(row => isAll || row.shard === shard).slice(0, rowsMax);
    const none = keys.length === ranksMax ? `None of its keys is among the ${ranksMax} busiest of the cluster.`
      : 'No request for a key was sampled in the last 5 seconds.';
    return [
      missingNodes.length > 0 && h('p', { key: 'missing', class: 'caution' },
        linked(`The requests that came to ${some(missingNodes)} are missing, because there was no answer.`)),
      rows.length === 0 ? hint(none) : hint('The rates are estimates from a sample of the last 5 seconds.'),
      !mayList('') && hint('Only the keys that you may read are shown.'),
      rows.length > 0 && table(rows, keyOf, [
        keyColumn,
        ...isAll ? [shardColumn] : [],
        ['Requests/s', row => figure(row.requestsPerSecond), 'number'],
        ['Writes/s', row => figure(row.writesPerSecond), 'number wide'],
      ]),
    ];
  });
}

function largestKeys(prefix) {
  const isUnfinished = search?.next != null;
  const [action, onclick] = search?.isWanted ? ['Stop', stop]
    : isUnfinished ? ['Continue', () => run(search)]
    : ['Find the largest keys', () => run({ prefix, rows: [], next: null })];
  return [
    hint('The search reads every value. It pauses while the cluster is busy, so in a large store it takes long.'),
    h('p', { key: 'button' }, h('button', { type: 'button', onclick }, action)),
    search?.problem && problemOf(search.problem),
    h('p', { key: 'state', role: 'status' }, search && progressOf(search)),
    search?.rows.length > 0
      && table(search.rows, keyOf, [keyColumn, shardColumn, ['Size', row => size(row.bytes), 'number']]),
  ];
}

function progressOf({ isWanted, resumeAt, endedAt, rows }) {
  if (isWanted) {
    return resumeAt > Date.now() + 1000 ? `Pausing for ${span(resumeAt - Date.now())} …` : 'Searching …';
  }

  return !endedAt ? 'The search is unfinished, so there may be larger keys.'
    : rows.length === 0 ? 'No such key.'
    : `All keys were examined by ${clock(endedAt)}.`;
}

function stop() {
  search.isWanted = false;
  redraw();
}

/** The pause that the node has asked for also holds when the search is stopped and continued. */
async function run({ prefix, rows, next, resumeAt = 0 }) {
  const mine = search = { prefix, rows, next, resumeAt, isWanted: true, problem: null, endedAt: null };
  try {
    while (mine === search && mine.isWanted && !mine.endedAt && here().view === 'top') {
      redraw();
      await (mine.resumeAt > Date.now() ? new Promise(resolve => setTimeout(resolve, stepMs)) : examine(mine));
    }
  } catch (problem) {
    mine.problem = problem;
  }

  mine.isWanted = false;
  redraw();
}

async function examine(one) {
  const query = { prefix: one.prefix, after64: one.next, limit: rowsMax, timeout: '5s' };
  const answer = await read('largest-keys', query);
  one.rows = [...one.rows, ...answer.keys].sort((a, b) => b.bytes - a.bytes).slice(0, rowsMax);
  one.next = answer.next64 ?? null;
  one.resumeAt = Date.now() + (answer.pauseMs ?? 0);
  one.endedAt = one.next ? null : new Date();
}
