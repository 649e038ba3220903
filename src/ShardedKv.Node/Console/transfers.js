/** The buttons that export, import and restore one entity or one collection. */

import { read } from './api.js';
import { may } from './caller.js';
import { h } from './dom.js';
import { button, choice, hint } from './parts.js';
import { startRepair } from './repairs.js';
import { queryOf } from './route.js';
import { dateTime } from './words.js';

const kinds = {
  entity: {
    path: 'entities',
    target: 'journal',
    modes: [['add', 'Add: refuse, unless its history begins the new one'], ['replace', 'Replace: erase it first']],
    question: 'If the entity exists',
  },
  collection: {
    path: 'collections',
    target: 'collection',
    modes: [
      ['add', 'Add: only add the missing values'],
      ['overwrite', 'Overwrite: also change the values that differ'],
      ['replace', 'Replace: also delete all other values'],
    ],
    question: 'If the collection has values',
  },
};

const textField = (label, name, isRequired) =>
  h('label', null, label, h('input', { name, required: isRequired, autocomplete: 'off', spellcheck: 'false' }));

/** The browser streams the download, and shows its progress. @param {'entity' | 'collection'} kind */
export const exportLink = (kind, values, name) => h('a',
  { href: `../v1/${kinds[kind].path}/export?${queryOf(values)}`, download: `${name}.jsonl`, class: 'button' },
  'Export');

/** @param {'entity' | 'collection'} kind */
export function importButton(kind, words) {
  const { path, target, modes, question } = kinds[kind];
  return button(`${words}…`, () => startRepair({
    title: words,
    action: 'Import',
    path: `${path}/import`,
    values: {},
    fields: [
      h('label', null, 'Export file', h('input', { type: 'file', required: true })),
      textField(`Into the ${target} (leave empty for the one that the file names)`, target, false),
      choice(question, 'mode', modes),
    ],
    body: form => form.querySelector('[type=file]').files[0],
  }));
}

/**
 * @param {'entity' | 'collection'} kind
 * @param {Record<string, string>} values
 * @param {[label: string, name: string][]} [asked] What the values lack, because it is no longer in the store.
 */
export const restoreButton = (kind, words, values, asked = []) => may('backup') && button(`${words}…`, () => {
  const { path, modes, question } = kinds[kind];
  const list = h('datalist', { id: 'points' });
  if (may('monitor')) {
    read('backups').then(({ points = [] }) =>
      list.append(...points.map(point => h('option', { value: point.id }, dateTime(point.time)))), () => {});
  }

  startRepair({
    title: words,
    action: 'Restore',
    path: `${path}/restore`,
    values,
    fields: [
      asked.map(([label, name]) => textField(label, name, true)),
      h('label', null, 'Restore point', h('input', { name: 'at', list: 'points', autocomplete: 'off' })),
      list,
      hint('Choose one from before the loss, or give a time in UTC such as 2027-01-31T14:05. Empty means the newest.'),
      choice(question, 'mode', modes),
    ],
  });
});
