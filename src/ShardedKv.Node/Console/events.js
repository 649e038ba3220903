/** What persistent actors have written: the persistence IDs of a journal, and the events of one of them. */

import { read } from './api.js';
import { fieldOf } from './bytes.js';
import { h, show } from './dom.js';
import { hint, searchForm, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { goTo, hashOf } from './route.js';
import { formsOf } from './value.js';
import { visibleBlock, visibleName } from './visible.js';
import { dateTime, size } from './words.js';

const idRows = 50;
const eventRows = 25;
const refreshMs = 10_000;
const usualJournal = 'default';

/** @param {Element} target @param {URLSearchParams} query */
export function showEvents(target, query) {
  const journal = query.get('journal') || usualJournal;
  const link = (values, words) => h('a', { href: hashOf('events', { journal, ...values }) }, words);
  const fetched = (path, values) =>
    remote('page', `${path} ${query}`, () => read(path, { journal, timeout: '3s', ...values }), refreshMs);
  show(target, query.get('id') ? eventsOf(query, link, fetched) : idsOf(query, link, fetched, journal));
}

function idsOf(query, link, fetched, journal) {
  const [prefix, after] = [query.get('prefix') ?? '', query.get('after')];
  const page = fetched('persistence-ids', { prefix, after, limit: idRows });
  return [
    h('h1', { key: 'title' }, 'Events'),
    hint('These are the persistent actors that keep their events here through Akka.Persistence.'),
    searchForm([['Persistence ID begins with', 'prefix', prefix], ['Journal', 'journal', journal]],
      values => goTo(hashOf('events', values))),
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

function eventsOf(query, link, fetched) {
  const [id, from] = [query.get('id'), Number(query.get('from')) || 1];
  const page = fetched('events', { id, from, limit: eventRows });
  const at = (first, words) => link({ id, from: Math.max(1, first) }, words);
  return [
    h('div', { key: 'head', class: 'title' },
      h('h1', null, 'Events of ', visibleName(id)), link({}, 'All persistence IDs')),
    drawRemote(page, 'The events', ({ highestSequenceNr: highest, events, next }) => {
      if (highest === undefined) {
        return h('p', null, 'The journal does not know this persistence ID.');
      }

      const pages = key => h('p', { key, class: 'pages' },
        from > 1 && [at(1, 'Oldest'), at(from - eventRows, 'Older')],
        next && [at(next, 'Newer'), at(Math.max(next, highest - eventRows + 1), 'Newest')]);
      return [
        hint(summaryOf(events, from, highest)),
        pages('above'),
        events.map(eventOf),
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

function eventOf(event) {
  const number = h('h2', null, `#${event.sequenceNr}`);
  if (event.large) {
    return h('article', { key: event.sequenceNr, class: 'event' }, number,
      hint('The write that ends with this event is too large to show here. Use ', h('code', null, 'skv events'), '.'));
  }

  const bytes = fieldOf(event, 'payload');
  const isWhole = bytes.length === event.payloadBytes;
  const { forms, best } = formsOf(bytes, isWhole);
  return h('article', { key: event.sequenceNr, class: 'event' }, number,
    h('p', { class: 'facts' },
      event.manifest && h('span', null, visibleName(event.manifest)), ' ',
      h('span', null, dateTime(event.timestamp)), ' ',
      h('span', null, isWhole ? size(bytes.length) : `the first ${size(bytes.length)} of ${size(event.payloadBytes)}`),
      event.tags.map(tag => [' ', h('span', null, 'tag ', visibleName(tag))])),
    bytes.length > 0 && h('pre', { class: best }, best === 'bytes' ? forms.bytes : visibleBlock(forms[best])));
}
