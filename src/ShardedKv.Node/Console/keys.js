/** Keys by prefix, a part at a time, beside the one that is open. */

import { ask } from './api.js';
import { bytesOf, fieldOf, from64, lineOf, to64 } from './bytes.js';
import { mayList, ownPrefixes, prefixesWith } from './caller.js';
import { openDialog, problemOf } from './dialog.js';
import { h, show } from './dom.js';
import { createKey, showKey } from './key.js';
import { prefixesBelow } from './prefixes.js';
import { goTo, here } from './route.js';
import { counted, size } from './words.js';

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
  return { prefix, contains, rows: [], next: null, looked: 0, isBusy: false, problem: null, prefixes: [], lacksPrefixes: false };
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
    lookAhead(list);
  }

  follow(target, keyIn(query));
}

/** The row of a key that was changed here. @param {string} key64 @param {string | null} text Null: it was deleted. */
function changed(key64, text) {
  list.rows = list.rows.flatMap(row => row.key64 !== key64 ? row : text === null ? [] : { ...row, preview: list.contains ? '' : previewOf(text) });
  redraw();
}

/** Forgets the listing, so that it is asked for again. */
const reload = () => {
  list = { ...list, prefix: null };
  redraw();
};

const redraw = () => {
  const { view, query } = here();
  if (view === 'keys') {
    showKeys(document.getElementById('content'), query);
  }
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
  show(target,
    h('h1', { key: 'title' }, 'Keys'),
    h('form', { key: 'search', class: 'search', role: 'search', onsubmit: search },
      h('label', null, 'Begins with', h('input', { name: 'prefix', value: list.prefix, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' })),
      h('label', null, 'Contains', h('input', { name: 'part', value: list.contains, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' })),
      h('button', { type: 'submit', class: 'main' }, 'Find'),
      prefixesWith('write').length > 0 && h('button', { type: 'button', onclick: create }, 'New key…')),
    ownPrefixes().length > 0 && h('ul', { key: 'own', class: 'prefixes' },
      h('li', { class: 'hint' }, 'You may read:'), ownPrefixes().map(prefix => link(prefix, prefix))),
    prefixesOf(),
    h('div', { key: 'panes', class: open ? 'panes open' : 'panes' },
      h('section', { key: 'list', class: 'list', 'aria-label': 'Keys found' }, rowsOf(open), endOf()),
      open !== null && h('section', { key: `key ${open}`, id: 'key', class: 'key', 'data-own': true, 'aria-label': 'Open key' })));
  if (open !== null) {
    showKey(document.getElementById('key'), open, { close: linkTo(null), changed });
  }
}

const link = (prefix, words) => h('li', null, h('a', { href: `#keys?${new URLSearchParams({ prefix })}` }, words));

function prefixesOf() {
  const above = list.prefix.replace(/[/:]$/, '').match(/^.*[/:]/s)?.[0] ?? '';
  const hasItems = list.prefix || list.prefixes.length > 0 || list.lacksPrefixes;
  return hasItems && !list.contains && h('ul', { key: 'prefixes', class: 'prefixes', 'aria-label': 'Prefixes' },
    list.prefix && mayList(above) && link(above, above ? `Up to ${above}` : 'All keys'),
    list.prefixes.map(prefix => link(prefix, prefix)),
    list.lacksPrefixes && h('li', { class: 'hint' }, 'The prefixes could not be read.'));
}

/** Prefixes are a help: without them the keys are shown all the same. */
async function lookAhead(to) {
  const prefixes = to.contains || !mayList(to.prefix) ? [] : await prefixesBelow(to.prefix).catch(() => null);
  [to.prefixes, to.lacksPrefixes] = [prefixes ?? [], prefixes === null];
  redraw();
}

function rowsOf(open) {
  return list.rows.length > 0 && h('table', { class: list.contains ? 'rows found' : 'rows' },
    h('thead', null, h('tr', null, h('th', null, 'Key'), h('th', { class: 'preview' }, 'Value'))),
    h('tbody', null, list.rows.map(row => h('tr', { key: row.key64 },
      h('th', { scope: 'row' }, h('a', { href: linkTo(row.key64), 'aria-current': row.key64 === open ? 'true' : null }, row.name)),
      h('td', { class: 'preview' }, row.preview)))));
}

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
    !list.isBusy && (list.next || list.problem) && h('p', { key: 'more' }, h('button', { type: 'button', onclick: goOn }, list.problem ? 'Try again' : list.contains ? 'Look further' : 'Show more')),
  ];
}

function goOn() {
  more(list);
  if (list.lacksPrefixes) {
    lookAhead(list);
  }
}

/** @param {typeof list} to A listing that is replaced meanwhile gets its rows in vain. */
async function more(to) {
  to.isBusy = true;
  to.problem = null;
  redraw();
  const begun = to.looked;
  try {
    for (let answers = 1; ; answers++) {
      const query = new URLSearchParams({ limit: to.contains ? searchedRows : pageRows, content: to.contains ? 'keys' : 'values' });
      if (to.prefix) {
        query.set('prefix64', to64(bytesOf(to.prefix)));
      }

      if (to.next) {
        query.set('after64', to.next);
      }

      const answer = await (await ask(`kv?${query}`)).json();
      to.looked += answer.count;
      to.next = answer.next64 ?? null;
      to.rows.push(...answer.rows.map(rowOf).filter(row => row.name.includes(to.contains)));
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

function rowOf(row) {
  const key = fieldOf(row, 'key');
  const isKeyOnly = row.value === undefined && row.value64 === undefined;
  return {
    key64: to64(key),
    name: lineOf(key),
    preview: isKeyOnly ? ''
      : row.largeBytes ? `(${size(row.largeBytes)}, in parts)`
      : row.value === undefined ? `(bytes) ${lineOf(from64(row.value64).subarray(0, previewLetters / 4))}`
      : previewOf(row.value),
  };
}

const previewOf = text => text.slice(0, previewLetters).replaceAll(/\s+/g, ' ');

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
  const query = new URLSearchParams(Object.entries({ prefix: list.prefix, contains: list.contains }).filter(([, value]) => value));
  if (key64 !== null) {
    const name = lineOf(from64(key64));
    const isPlain = to64(bytesOf(name)) === key64;
    query.set(isPlain ? 'key' : 'key64', isPlain ? name : key64);
  }

  return `#keys?${query}`;
}
