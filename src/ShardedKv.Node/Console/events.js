/** What persistent actors have written: a journal's persistence IDs, its newest events, and one entity's history. */

import { read } from './api.js';
import { mayUse, usualJournal } from './caller.js';
import { h, show } from './dom.js';
import { actions, button, hint, searchForm, table } from './parts.js';
import { eventOf } from './payload.js';
import { drawRemote, remote } from './remote.js';
import { repairNews, startRepair } from './repairs.js';
import { goTo, hashOf } from './route.js';
import { exportLink, importButton, restoreButton } from './transfers.js';
import { visibleName } from './visible.js';

const idRows = 50;
const eventRows = 25;
const refreshMs = 10_000;

/** What the parts of a page have in common. @param {URLSearchParams} query */
function placeOf(query) {
  const journal = query.get('journal') || usualJournal();
  return {
    journal,
    mayWrite: mayUse('write', 'journal', journal),
    link: (values, words, view = 'events') => h('a', { href: hashOf(view, { journal, ...values }) }, words),
    fetched: (path, values) =>
      remote(path, `${query}`, () => read(path, { journal, timeout: '3s', ...values }), refreshMs),
  };
}

/** @param {Element} target @param {URLSearchParams} query */
export function showEvents(target, query) {
  show(target, (query.get('id') ? eventsOf : idsOf)(query, placeOf(query)));
}

/** @param {Element} target @param {URLSearchParams} query */
export function showNewest(target, query) {
  const [{ journal, link, fetched }, tag, before] = [placeOf(query), query.get('tag') ?? '', query.get('before')];
  show(target,
    h('div', { key: 'head', class: 'title' }, h('h1', null, 'Newest events'), link({}, 'All persistence IDs')),
    searchForm([['Tag', 'tag', tag], ['Journal', 'journal', journal]], values => goTo(hashOf('newest', values))),
    drawRemote(fetched('newest-events', { tag, before, limit: eventRows }), 'The events', ({ events, next }) => [
      events.length > 0 ? events.map(event => eventOf(journal, event))
        : hint(next ? 'The events of this page have been deleted.' : 'No such event was found.'),
      h('p', { key: 'pages', class: 'pages' },
        before && link({ tag }, 'Newest', 'newest'), next && link({ tag, before: next }, 'Older', 'newest')),
    ]));
}

function idsOf(query, { journal, mayWrite, link, fetched }) {
  const [prefix, after] = [query.get('prefix') ?? '', query.get('after')];
  const page = fetched('persistence-ids', { prefix, after, limit: idRows });
  return [
    h('div', { key: 'title', class: 'title' }, h('h1', null, 'Events'), link({}, 'Newest events', 'newest')),
    hint('These are the persistent actors that keep their events here through Akka.Persistence.'),
    searchForm([['Persistence ID begins with', 'prefix', prefix], ['Journal', 'journal', journal]],
      values => goTo(hashOf('events', values))),
    mayWrite && actions(
      importButton('entity', 'Import an entity'),
      restoreButton('entity', 'Restore an entity', { journal }, [['Persistence ID', 'id']])),
    repairNews(),
    drawRemote(page, 'The persistence IDs', ({ journalExists, ids, next }) => [
      !journalExists ? h('p', null, 'The store has no journal named "', visibleName(journal), '". ',
        'An application creates it when it first uses the package ShardedKv.Persistence.')
      : ids.length === 0 ? h('p', null, 'No such persistence ID.')
      : table(ids, row => row.id, [
        ['Persistence ID', row => link({ id: row.id }, visibleName(row.id)), 'text'],
        ['Last event', row => row.highestSequenceNr.toLocaleString('en'), 'number'],
      ]),
      h('p', { key: 'pages', class: 'pages' },
        after && link({ prefix }, 'First page'), next && link({ prefix, after: next }, 'Next page')),
    ]),
  ];
}

function eventsOf(query, { journal, mayWrite, link, fetched }) {
  const [id, from] = [query.get('id'), Number(query.get('from')) || 1];
  const page = fetched('events', { id, from, limit: eventRows });
  const at = (first, words) => link({ id, from: Math.max(1, first) }, words);
  return [
    h('div', { key: 'head', class: 'title' },
      h('h1', null, 'Events of ', visibleName(id)), link({}, 'All persistence IDs')),
    actions(
      page.value?.highestSequenceNr !== undefined && exportLink('entity', { journal, id }, id),
      mayWrite && restoreButton('entity', 'Restore from a backup', { journal, id }),
      mayWrite && button('Erase…', () => startRepair(
        { title: 'Erase this persistence ID?', action: 'Erase', path: 'entities/erase', values: { journal, id } }))),
    repairNews(),
    drawRemote(page, 'The events', ({ highestSequenceNr: highest, problem, events, next }) => {
      if (highest === undefined) {
        return h('p', null, 'The journal does not know this persistence ID.');
      }

      const pages = key => h('p', { key, class: 'pages' },
        from > 1 && [at(1, 'Oldest'), at(from - eventRows, 'Older')],
        next && [at(next, 'Newer'), at(Math.max(next, highest - eventRows + 1), 'Newest')]);
      return [
        problem && h('p', { key: 'held', class: 'caution' }, visibleName(problem)),
        hint(summaryOf(events, from, highest)),
        h('div', { key: 'snapshots' }, drawRemote(
          fetched('snapshots', { id, before: query.get('before') }), 'The snapshots', ({ snapshots, next: before }) =>
            snapshots.length > 0 && h('details', { open: from === 1 && events[0]?.sequenceNr !== 1 },
              h('summary', null, `Snapshots: ${snapshots.map(one => one.sequenceNr).join(', ')}`),
              snapshots.map(one => eventOf(journal, one, 'Snapshot ')),
              before && h('p', null, link({ id, from, before }, 'Older snapshots'))))),
        pages('above'),
        events.map(event => eventOf(journal, event)),
        events.length > 0 && pages('below'),
      ];
    }),
  ];
}

function summaryOf(events, from, highest) {
  if (events.length === 0) {
    return highest === 0 ? 'This actor has written only snapshots.'
      : from > highest ? `The last event has the number ${highest}.`
      : `The events from ${from} to ${highest} have been deleted.`;
  }

  const [first, last] = [events[0], events.at(-1)];
  const deleted = first.sequenceNr > from && !first.large ? ' Earlier ones have been deleted.' : '';
  return `Events ${first.sequenceNr} to ${last.sequenceNr} of ${highest}, as they are stored.${deleted}`;
}
