/** The values of a collection: finding them, and reading, changing and deleting one. */

import { read } from './api.js';
import { mayUse } from './caller.js';
import { h } from './dom.js';
import { draftOf, dropDraft, keepDraft } from './drafts.js';
import { actions, button, column, facts, hint, table } from './parts.js';
import { payloadOf, sizeOf } from './payload.js';
import { drawRemote, remote } from './remote.js';
import { repairNews, startRepair } from './repairs.js';
import { hashOf } from './route.js';
import { parametersOf, searchIn, valueSearch } from './search.js';
import { editable, formattedJson } from './value.js';
import { visibleBlock, visibleLine, visibleName } from './visible.js';
import { counted, size } from './words.js';

const pageRows = 25;
const refreshMs = 10_000;
const excerptLetters = 300;

const linkTo = (name, id) => h('a', { href: hashOf('collection', { name, id }) }, visibleName(id));

/** @param {string} name @param {{name: string}[]} indexes @param {URLSearchParams} query */
export function valuesOf(name, indexes, query) {
  const [search, after] = [searchIn(query), query.get('after')];
  const page = remote('values', `${query}`, () => read('values', {
    collection: name, ...parametersOf(search), after, total: true, limit: pageRows, timeout: '3s',
  }), refreshMs);
  const shown = indexes.slice(0, 3);
  return [
    valueSearch(name, indexes, search),
    drawRemote(page, 'The values', ({ values, unindexed, next, total }) => [
      unindexed && h('p', { key: 'unindexed', class: 'caution' },
        'The application has yet to index these values, which may match too:',
        unindexed.map(id => [' ', linkTo(name, id)])),
      values.length === 0 ? hint(next ? 'This page has no value.' : 'No such value was found.')
        : h('div', { class: 'stacked' }, table(values, value => value.id, [
          ['ID', value => linkTo(name, value.id), 'text'],
          ...shown.map(index => column(index.name, value => fieldsOf(value.indexed[index.name]), 'text')),
          column('Value', excerptOf, 'text'),
        ])),
      h('p', { key: 'pages', class: 'pages' },
        total > 0 && h('span', null, `${counted(total, 'value')} in all`),
        after && h('a', { href: hashOf('collection', { name, ...search }) }, 'First page'),
        next && h('a', { href: hashOf('collection', { name, ...search, after: next }) }, 'Next page')),
    ]),
  ];
}

const fieldsOf = fields => !fields ? 'not indexed yet' : fields.length === 0 ? 'none' : visibleName(fields.join(', '));

function excerptOf(value) {
  const text = value.protobuf?.replace(/\n\s*/g, ' ') ?? value.payload;
  return text === undefined ? size(value.payloadBytes)
    : h('span', { class: 'excerpt name' }, visibleLine(text.slice(0, excerptLetters).toWellFormed()));
}

/** The page of one value. @param {string} collection @param {string} id */
export function valueOf(collection, id) {
  const page = remote('value', JSON.stringify([collection, id]),
    () => read('values', { collection, is: id, whole: true, timeout: '3s' }), refreshMs);
  const deleting = ({ revision }) => button('Delete…', () => startRepair(
    { title: 'Delete this value?', action: 'Delete', path: 'values/delete', values: { collection, id, revision } }));
  return [
    h('div', { key: 'own', class: 'title' }, h('h1', null, 'Value ', visibleName(id)),
      h('a', { href: hashOf('collection', { name: collection }) }, 'Collection ', visibleName(collection))),
    repairNews(),
    drawRemote(page, 'The value', ({ values: [value] }) => !value ? hint('The collection has no such value.') : [
      value.problem && h('p', { key: 'problem', class: 'caution' }, visibleLine(value.problem)),
      facts([
        ['Revision', value.revision],
        ['Size', sizeOf(value)],
        ...Object.entries(value.indexed).map(([index, fields]) => [`Index ${index}`, fieldsOf(fields)]),
      ]),
      mayUse('write', 'collection', collection)
        && actions(
          !value.protobuf && editable(value.payload) && editButton('Edit…', collection, value), deleting(value)),
      payloadOf(value),
    ]),
  ];
}

/** @param {object} [value] Without it, a new one is added. Its revision keeps the edit from overwriting a newer one. */
export const editButton = (words, collection, value) => button(words, () => {
  const { text, back } = editable(value?.payload ?? '');
  const formatted = formattedJson(text);
  const draft = JSON.stringify([collection, value?.id]);
  const unsaved = draftOf(draft);

  // A draft replaces only the value from which it was made. Revision 0 stands for none.
  const values = { collection, id: value?.id, revision: unsaved?.revision ?? value?.revision ?? 0 };
  const editor = h('textarea', { class: 'long', rows: 16, spellcheck: 'false' }, unsaved?.text ?? formatted ?? text);
  const keep = () => keepDraft(draft, { text: editor.value, revision: values.revision });
  editor.addEventListener('input', keep);
  const settle = (words, act) => button(words, () => {
    values.revision = value?.revision ?? 0;
    act();
    kept.remove();
  });
  const isOutdated = value && value.revision !== values.revision;
  const kept = unsaved && h('div', { class: isOutdated && 'caution' },
    h('p', null, 'This is your unsaved edit.', isOutdated && ' The value has changed since, and is now:'),
    isOutdated && h('pre', null, visibleBlock(formatted ?? text)),
    settle('Discard it', () => {
      dropDraft(draft);
      editor.value = formatted ?? text;
    }),
    isOutdated && [' ', settle('Use it anyway', keep)]);
  startRepair({
    title: value ? 'Change this value' : 'Add a value',
    action: 'Save',
    path: 'values/put',
    values,
    fields: [
      !value && h('label', null, 'ID', h('input', { name: 'id', required: true, autocomplete: 'off' })),
      h('label', null, 'Value', editor),
      kept,
    ],
    done: () => dropDraft(draft),
    body: () => {
      const edited = editor.value;
      return formatted === null ? back(edited) : edited === formatted ? value.payload : compacted(edited);
    },
  });
});

/** Removes the white space between the tokens of JSON. Other text stays, so that the node can say where it is wrong. */
const compacted = text => formattedJson(text) === null ? text
  : text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, (_, string) => string ?? '');
