/** All that applications have stored besides plain keys: journals, projections, collections and queues. */

import { read } from './api.js';
import { mayUse } from './caller.js';
import { h, show } from './dom.js';
import { problemCell, projectionsOf } from './jobs.js';
import { actions, column, hint, searchForm, section, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { repairNews } from './repairs.js';
import { goTo, hashOf } from './route.js';
import { importButton, restoreButton } from './transfers.js';
import { visibleName } from './visible.js';
import { dateTime, size, unknown } from './words.js';

const pageRows = 100;

/** The node measures sizes in the background, so the page soon asks again for those that it lacks. */
export const refreshMs = page => page?.items.some(item => item.measuring && !item.measuredAt) ? 500 : 5000;

export const countOf = count => count?.toLocaleString('en') ?? 'counting …';

export const countedAt = ({ measuredAt }) => measuredAt ? dateTime(measuredAt) : unknown;

/** @param {Element} target @param {URLSearchParams} query */
export function showData(target, query) {
  const [prefix, after] = [query.get('prefix') ?? '', query.get('after')];
  const page = remote(
    'data', `${query}`, () => read('data', { prefix, after, limit: pageRows, timeout: '3s' }), refreshMs);
  show(target,
    h('h1', { key: 'title' }, 'Data'),
    hint('Applications keep this beside their plain keys. The sizes are estimates, before compression.'),
    searchForm([['Name begins with', 'prefix', prefix]], values => goTo(hashOf('data', values))),
    actions(
      mayUse('write', 'journal') && importButton('entity', 'Import an entity'),
      mayUse('write', 'collection') && [
        importButton('collection', 'Import a collection'),
        restoreButton('collection', 'Restore a collection', {}, [['Collection', 'collection']]),
      ]),
    repairNews(),
    drawRemote(page, 'The data', ({ items, next }) => [
      items.length > 0 ? sectionsOf(items) : hint('No journal, collection or queue was found.'),
      h('p', { key: 'pages', class: 'pages' },
        after && h('a', { href: hashOf('data', { prefix }) }, 'First page'),
        next && h('a', { href: hashOf('data', { prefix, after: next }) }, 'Next page')),
    ]));
}

function sectionsOf(items) {
  const of = kind => items.filter(item => item.kind === kind);
  const listOf = (kind, title, linkOf, columns) => of(kind).length > 0 && section(kind, title,
    h('div', { class: 'stacked' }, table(of(kind), item => item.name, [
      ['Name', ({ name }) => h('a', { href: linkOf(name) }, visibleName(name)), 'text'],
      column('Size', item => size(item.bytes), 'number'),
      ...columns,
      column('Counted at', countedAt),
    ])));
  const projections = of('journal')
    .flatMap(item => item.projections?.map(one => ({ ...one, journal: item.name })) ?? []);
  return [
    listOf('journal', 'Journals', journal => hashOf('events', { journal }), [
      column('Persistence IDs', item => countOf(item.count), 'number'),
      column('Events written', item => h('a', { href: hashOf('newest', { journal: item.name }) }, countOf(item.events)),
        'number'),
    ]),
    projections.length > 0 && section('projections', 'Projections', projectionsOf(projections)),
    listOf('collection', 'Collections', name => hashOf('collection', { name }), [
      column('Values', item => countOf(item.count), 'number'),
      column('Indexes', item => item.indexes?.map(index => index.name + (index.complete ? '' : ' (building)'))
        .join(', ') || 'none', 'text'),
      column('Problem', item => problemCell(item.problem ?? item.indexes?.find(index => index.problem)?.problem),
        'text'),
    ]),
    listOf('queue', 'Queues of reminders', prefix => hashOf('jobs', { prefix }), [
      column('Waiting', item => countOf(item.count), 'number'),
      column('Failed', item => countOf(item.failed), 'number'),
    ]),
  ];
}
