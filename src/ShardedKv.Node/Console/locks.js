/** The locks that are held, who waits for them, and the way to break one. */

import { read, write } from './api.js';
import { fieldOf, textOf } from './bytes.js';
import { may, prefixesWith } from './caller.js';
import { openDialog } from './dialog.js';
import { h, show } from './dom.js';
import { column, hint, searchForm, table } from './parts.js';
import { drawRemote, readAgain, remote } from './remote.js';
import { goTo, hashOf } from './route.js';
import { signOf } from './signs.js';
import { visibleName } from './visible.js';
import { span, unknown } from './words.js';

const pageRows = 100;
/** A page before the last one can be empty, so several are tried. */
const pageAnswersMax = 8;
const refreshMs = 2000;

/** What became of the lock that was broken last; null if none was. */
let news = null;

/** @param {Element} target @param {URLSearchParams} query */
export function showLocks(target, query) {
  const granted = [...new Set(prefixesWith('lock').map(textOf).filter(prefix => prefix !== null))].sort();
  const [prefix, after64] = [query.get('prefix') || (granted[0] ?? ''), query.get('after64')];
  const page = remote('locks', JSON.stringify([prefix, after64]), () => readPage(prefix, after64), refreshMs);
  news = target.querySelector('h1') ? news : null;
  show(target,
    h('h1', { key: 'title' }, 'Locks'),
    searchForm([['Begins with', 'prefix', prefix]], values => goTo(hashOf('locks', values))),
    granted[0] && h('ul', { key: 'own', class: 'prefixes' }, h('li', { class: 'hint' }, 'You may use:'),
      granted.map(own => h('li', null, h('a', { href: hashOf('locks', { prefix: own }) }, visibleName(own))))),
    h('div', { key: 'news', role: 'status' },
      news && h('p', { class: 'news' }, visibleName(news.name), ': ', news.words)),
    drawRemote(page, 'The locks', ({ locks, next64 }) => [
      locks.length > 0 ? tableOf(locks, page.problem !== null) : hint(whyNone(prefix, after64, next64)),
      h('p', { key: 'pages', class: 'pages' },
        after64 && h('a', { href: hashOf('locks', { prefix }) }, 'First page'),
        next64 && h('a', { href: hashOf('locks', { prefix, after64: next64 }) }, 'Next page')),
    ]));
}

const whyNone = (prefix, after64, next64) => after64 || next64 ? 'This page has no lock.'
  : prefix ? 'No lock with this prefix is held.' : 'No lock is held.';

async function readPage(prefix, after64) {
  let page = { next64: after64 };
  for (let answers = 0; answers < pageAnswersMax; answers++) {
    page = await read('locks', { prefix, after64: page.next64, limit: pageRows, timeout: '3s' });
    if (page.locks.length > 0 || !page.next64) {
      break;
    }
  }

  return page;
}

const labelOf = client => client.holder ? visibleName(client.holder) : h('span', { class: 'hint' }, 'no label');

function tableOf(locks, isStale) {
  const breaking = lock => h('button', { type: 'button', disabled: isStale, onclick: () => askToBreak(lock) },
    'Break…');
  return h('div', { class: 'stacked' }, table(locks, lock => lock.token, [
    ['Lock', lock => visibleName(fieldOf(lock, 'lock')), 'text'],
    column('Holder', lock => [labelOf(lock), lock.broken && [' ', signOf('warning'), ' broken']], 'text'),
    column('Held for', lock => lock.heldMs == null ? unknown : span(lock.heldMs), 'number'),
    column('Expires in', lock => span(lock.expiresInMs), 'number'),
    column('Waiting', waitersOf, 'text'),
    ...may('operate') ? [[h('span', { class: 'unseen' }, 'Operation'), breaking]] : [],
  ]));
}

const waitersOf = ({ waiting, waiters }) => waiting === 0 ? 'nobody' : [
  h('ol', { class: 'waiters' }, waiters.map(waiter =>
    h('li', null, labelOf(waiter), waiter.waitedMs != null && ` for ${span(waiter.waitedMs)}`))),
  waiting > waiters.length && `and ${waiting - waiters.length} more`,
];

/** The request has the token that was shown, so it never hits a later holder, and may be sent twice. */
function askToBreak(lock) {
  const name = fieldOf(lock, 'lock');
  const choice = (value, checked, words) =>
    h('label', null, h('input', { type: 'radio', name: 'when', value, checked }), words);
  openDialog({
    title: 'Break this lock?',
    content: [
      h('p', { class: 'name' }, visibleName(name)),
      h('p', null, 'Its holder (', labelOf(lock), ') can then no longer renew it. A later holder is not affected.'),
      h('fieldset', { class: 'when' },
        h('legend', null, 'When does it pass on?'),
        choice('expiry', true, 'When it is released or runs out'),
        h('p', { class: 'inner hint' },
          `It runs out in about ${span(lock.expiresInMs)}. Two clients never hold it at once.`),
        choice('now', false, 'At once'),
        h('p', { class: 'inner caution' },
          'A holder that is still running goes on working until its next renewal, beside the new holder. ',
          'Use this only if the holder is gone, or if its requests carry the fencing token.')),
    ],
    action: 'Break',
    isGrave: true,
    act: async (form, say, gone) => {
      const answer = await write('locks/break', { token: lock.token, now: form.elements.when.value === 'now' }, gone, null);
      news = { name, words: outcomeOf(answer) };
      readAgain('locks');
    },
  });
}

const outcomeOf = ({ released, by, expiresInMs }) => released ? 'The lock was taken from its holder.'
  : by ? `The lock is broken, and passes on within ${span(expiresInMs)}.`
  : 'That holder no longer has the lock, so nothing was changed.';
