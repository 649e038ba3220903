/** One collection: its indexes, its values, and the repairs of the whole. */

import { read } from './api.js';
import { mayUse } from './caller.js';
import { countedAt, countOf, refreshMs } from './data.js';
import { h, show } from './dom.js';
import { actions, button, column, facts, hint, section, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { repairNews, startRepair } from './repairs.js';
import { signOf } from './signs.js';
import { exportLink, restoreButton } from './transfers.js';
import { editButton, valueOf, valuesOf } from './values.js';
import { visibleLine, visibleName } from './visible.js';
import { counted, size } from './words.js';

/** @param {Element} target @param {URLSearchParams} query */
export function showCollection(target, query) {
  const collection = query.get('name') ?? '';
  if (query.get('id')) {
    show(target, valueOf(collection, query.get('id')));
    return;
  }

  const mayWrite = mayUse('write', 'collection', collection);
  const repair = (words, path, title, action, values) => mayWrite
    && button(
      words, () => startRepair({ title, action, path: `collections/${path}`, values: { collection, ...values } }));
  const restoring = mayWrite && restoreButton('collection', 'Restore from a backup', { collection });
  const page = remote(
    'collection', collection, () => read('data', { kind: 'collection', name: collection, timeout: '3s' }), refreshMs);
  show(target,
    h('div', { key: 'head', class: 'title' }, h('h1', null, 'Collection ', visibleName(collection)),
      h('a', { href: '#data' }, 'All data')),
    repairNews(),
    drawRemote(page, 'The collection', ({ items: [item] }) => !item?.indexes
      ? [hint('The store has no such collection, or you may not read it.'), actions(restoring)]
      : [
        facts([['Values', countOf(item.count)], ['Size', size(item.bytes)], ['Counted at', countedAt(item)],
          ['Layout', item.layout]]),
        item.problem && h('p', { key: 'problem', class: 'caution' }, visibleLine(item.problem)),
        item.indexes.some(index => index.problem) && h('p', { key: 'indexes', class: 'caution' },
          "An index has a problem, so the application's lookups may fail. The list of indexes below says why."),
        actions(
          mayWrite && editButton('Add a value…', collection),
          exportLink('collection', { collection }, collection),
          restoring,
          repair('Drop the collection…', 'drop', 'Drop this collection?', 'Drop')),
        section('values', 'Values', valuesOf(collection, item.indexes, query)),
        item.indexes.length > 0 && section('indexes', 'Indexes', indexesOf(item.indexes, repair)),
      ]));
}

const indexesOf = (indexes, repair) => h('div', { class: 'stacked' }, table(indexes, index => index.name, [
  ['Index', index => visibleName(index.name), 'text'],
  column('Field', index => visibleName(index.kind), 'text'),
  column('State', ({ complete, missing, problem }) =>
    [complete ? 'complete' : 'building', missing && `, ${counted(missing, 'value')} left`,
      problem && [' ', signOf('warning'), ' ', visibleLine(problem)]], 'text'),
  [h('span', { class: 'unseen' }, 'Operation'),
    index => repair('Drop…', 'drop-index', 'Drop this index?', 'Drop', { index: index.name })],
]));
