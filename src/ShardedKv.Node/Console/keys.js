/** Keys by prefix, a part at a time, beside the one that is open. */

import { read } from './api.js';
import { bytesOf, fieldOf, from64, lineOf, to64 } from './bytes.js';
import { mayList, ownPrefixes, prefixesWith } from './caller.js';
import { problemOf } from './dialog.js';
import { h, show } from './dom.js';
import { createKey, showKey } from './key.js';
import { keyQuery } from './links.js';
import { goTo, hashOf, redraw } from './route.js';
import { crumbsOf, plantTree, treeOf } from './tree.js';
import { visibleLine, visibleName, wordsOf } from './visible.js';
import { counted, size, span } from './words.js';

const pageRows = 100;
/** An answer ends early behind long values, so a page may take several. */
const pageAnswersMax = 8;
/** Looked through at a time, for keys that contain something. */
const searchedMax = 20_000;
const searchedRows = 5_000;
const previewLetters = 120;

/** Of the listing that is shown. */
let list = listOf(null, '');

function listOf(prefix, contains) {
  return { prefix, contains, rows: [], next: null, looked: 0, isBusy: false, problem: null, tree: null };
}

/** @param {Element} target @param {URLSearchParams} query */
export function showKeys(target, query) {
  const [prefix, contains] = [query.get('prefix') || (ownPrefixes()[0] ?? ''), query.get('contains') ?? ''];
  // Who comes back from another view wants to know what is there now.
  const isNew = list.prefix !== prefix || list.contains !== contains || !target.querySelector('form');
  list = isNew ? listOf(prefix, contains) : list;
  draw(target, query);
  if (isNew) {
    // What somebody has typed stays in a field whatever its attribute says, also when a link leads elsewhere.
    const fields = target.querySelector('form').elements;
    [fields.prefix.value, fields.part.value] = [prefix, contains];
    more(list);
  }

  follow(target, keyIn(query));
}

/** Renews the row of a key that was changed here. @param {import('./key.js').Value | null} value Null if deleted. */
function changed(key64, value) {
  const renewed = row => ({
    ...row,
    bytes: value.length,
    expiresAt: value.expiresAt,
    preview: value.seen.forms.text === undefined ? row.preview : previewOf(value.seen.forms.text),
  });
  list.rows = list.rows.flatMap(row => row.key64 !== key64 ? row : value ? renewed(row) : []);
  list.tree = null;
  redraw();
}

/** Forgets the listing, so that it is asked for again. */
const reload = () => {
  list = { ...list, prefix: null };
  redraw();
};

let followed = null;

/** The keyboard goes to the key that is opened, and back to its row when it is closed. */
function follow(target, open) {
  if (open !== followed) {
    const row = target.querySelector(`tr[data-key="${followed}"] a`);
    (open === null ? row : target.querySelector('#key h2'))?.focus({ preventScroll: open !== null && innerWidth > 700 });
    followed = open;
  }
}

const create = () => createKey(list.prefix, key => { reload(); goTo(linkTo(key)); });

function draw(target, query) {
  const open = keyIn(query);
  const hasTree = open === null && !list.contains && mayList(list.prefix);
  list.tree ??= hasTree ? plantTree(list.prefix) : null;
  show(target,
    h('div', { key: 'title', class: 'title' }, h('h1', null, 'Keys'),
      h('a', { href: hashOf('top', { prefix: list.prefix }) }, 'Busiest and largest keys')),
    h('form', { key: 'search', class: 'search', role: 'search', onsubmit: search },
      h('label', null, 'Begins with', h('input', { name: 'prefix', value: list.prefix, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' })),
      h('label', null, 'Contains', h('input', { name: 'part', value: list.contains, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' })),
      h('button', { type: 'submit', class: 'main' }, 'Find'),
      prefixesWith('write').length > 0 && h('button', { type: 'button', onclick: create }, 'New key…')),
    ownPrefixes().length > 0 && h('ul', { key: 'own', class: 'prefixes' },
      h('li', { class: 'hint' }, 'You may read:'), ownPrefixes().map(link)),
    crumbsOf(list.prefix),
    h('div', { key: 'panes', class: open ? 'panes open' : hasTree ? 'panes with-tree' : 'panes' },
      hasTree && treeOf(list.tree),
      h('section', { key: 'list', class: 'list', 'aria-label': 'Keys found' }, rowsOf(open), endOf()),
      open !== null && h('section', { key: `key ${open}`, id: 'key', class: 'key', 'data-own': true, 'aria-label': 'Open key' })));
  if (open !== null) {
    showKey(document.getElementById('key'), open, { close: linkTo(null), changed });
  }
}

const link = prefix => h('li', null, h('a', { href: hashOf('keys', { prefix }) }, visibleName(prefix)));

function rowsOf(open) {
  return list.rows.length > 0 && h('table', { class: list.contains ? 'rows found' : 'rows' },
    h('thead', null, h('tr', null,
      h('th', null, 'Key'), h('th', { class: 'preview wide' }, 'Value'),
      h('th', { class: 'number' }, 'Size'), h('th', { class: 'number' }, 'Expires'))),
    h('tbody', null, list.rows.map(row => h('tr', { key: row.key64 },
      h('th', { scope: 'row' },
        h('a', { href: linkTo(row.key64), 'aria-current': row.key64 === open ? 'true' : null }, visibleName(row.key))),
      h('td', { class: 'preview wide' }, row.preview && visibleLine(row.preview)),
      h('td', { class: 'number' }, size(row.bytes)),
      h('td', { class: 'number' }, expiryOf(row))))));
}

const expiryOf = ({ expiresAt }) => expiresAt === null ? h('span', { class: 'hint' }, 'never')
  : expiresAt > Date.now() ? `in ${span(expiresAt - Date.now())}` : 'expired';

function endOf() {
  const found = counted(list.rows.length, 'key');
  const words = list.isBusy ? list.contains ? `Looking … ${found} found among ${counted(list.looked, 'key')}` : 'Loading …'
    : list.problem ? list.rows.length > 0 ? `${found} so far. The list is incomplete.` : 'The keys could not be read.'
    : list.rows.length === 0 && !list.next ? list.prefix || list.contains ? 'No such key.' : 'The store is empty. Begin with "New key…".'
    : list.contains ? `${found} found among ${list.next ? 'the first ' : ''}${counted(list.looked, 'key')}.`
    : list.next ? `${found} so far.` : `${found}.`;
  return [
    list.problem && problemOf(list.problem),
    h('p', { key: 'end', role: 'status' }, words, ' '),
    !list.isBusy && (list.next || list.problem) && h('p', { key: 'more' },
      h('button', { type: 'button', onclick: () => more(list) },
        list.problem ? 'Try again' : list.contains ? 'Look further' : 'Show more')),
  ];
}

/** @param {typeof list} to A listing that is replaced meanwhile gets its rows in vain. */
async function more(to) {
  to.isBusy = true;
  to.problem = null;
  redraw();
  const begun = to.looked;
  try {
    for (let answers = 1; ; answers++) {
      const answer = await pageOf(to);
      to.looked += answer.rows.length;
      to.next = answer.next64 ?? null;
      to.rows.push(...answer.rows.map(rowOf).filter(row => wordsOf(row.key).includes(to.contains)));
      const isEnough = to.contains ? to.looked - begun >= searchedMax : to.looked - begun >= pageRows || answers === pageAnswersMax;
      if (!to.next || isEnough || to !== list) {
        break;
      }

      redraw();
    }
  } catch (problem) {
    to.problem = problem;
  }

  to.isBusy = false;
  redraw();
}

async function pageOf({ prefix, contains, next }) {
  const range = { prefix64: to64(bytesOf(prefix)), after64: next };
  if (!contains) {
    return read('kv', { limit: pageRows, content: 'values', ...range });
  }

  try {
    const { keys, next64 } = await read('key-sizes', { limit: searchedRows, ...range });
    return { rows: keys, next64 };
  } catch (problem) {
    // During an upgrade, the cluster may not be able to list sizes yet.
    if (problem.status !== 501) {
      throw problem;
    }

    return read('kv', { limit: searchedRows, content: 'keys', ...range });
  }
}

function rowOf(row) {
  const key = fieldOf(row, 'key');
  const value = row.value === undefined && row.value64 === undefined ? null : fieldOf(row, 'value');
  return {
    key,
    key64: to64(key),
    bytes: row.bytes ?? row.largeBytes ?? value?.length,
    expiresAt: row.expiresAfterMs ? Date.now() + row.expiresAfterMs : null,
    preview: value === null ? ''
      : row.largeBytes ? `(${size(row.largeBytes)}, in parts)`
      : row.value === undefined ? `(bytes) ${lineOf(value.subarray(0, previewLetters / 4))}`
      : previewOf(row.value),
  };
}

const previewOf = text => text.length <= previewLetters ? text
  : `${Array.from(text.slice(0, previewLetters)).slice(0, -1).join('')}…`;

function search(event) {
  event.preventDefault();
  const { prefix, part } = event.target.elements;
  const query = new URLSearchParams(Object.entries({ prefix: prefix.value, contains: part.value }).filter(([, value]) => value));
  const hash = `#keys?${query}`;
  if (location.hash === hash || (location.hash === '#keys' && hash === '#keys?')) {
    reload();
  } else {
    goTo(hash);
  }
}

/** A key that is text has a readable link. @returns {string | null} In base64url. */
const keyIn = query => query.get('key64') ?? (query.has('key') ? to64(bytesOf(query.get('key'))) : null);

/** @param {string | null} key64 Null: the listing alone. */
function linkTo(key64) {
  return hashOf('keys', { prefix: list.prefix, contains: list.contains, ...key64 !== null && keyQuery(from64(key64)) });
}
