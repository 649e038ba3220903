/** What applications do in the background: their projections, and their waiting and failed reminders. */

import { read } from './api.js';
import { mayUse, usualJournal } from './caller.js';
import { h, show } from './dom.js';
import { actions, button, column, hint, searchForm, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { repairNews, startRepair } from './repairs.js';
import { goTo, hashOf } from './route.js';
import { signOf } from './signs.js';
import { visibleLine, visibleName } from './visible.js';
import { dateTime, span } from './words.js';

const reminderRows = 20;
const refreshMs = 5000;
/** A reminder is overdue until its receiver has replied, so a short time means nothing. */
const overdueMsMax = 10_000;

/** @param {Element} target @param {URLSearchParams} query */
export function showJobs(target, query) {
  const [journal, prefix, name] =
    [query.get('journal') || usualJournal(), query.get('prefix') ?? '', query.get('name') ?? ''];
  const offset = query.get('offset');
  const pagesOf = ({ queue, nextOffset }) => h('p', { key: `pages ${queue}`, class: 'pages' },
    offset && h('a', { href: hashOf('jobs', { journal, prefix, name }) }, 'First reminders'),
    nextOffset && h('a', { href: hashOf('jobs', { journal, prefix: queue, name, offset: nextOffset }) }, 'Next reminders'));
  const section = (path, values, draw) => h('div', { key: path }, drawRemote(
    remote(path, `${query}`, () => read(path, { ...values, after: query.get(path), timeout: '3s' }), refreshMs),
    `The ${path}`,
    page => [draw(page), h('p', { key: 'pages', class: 'pages' },
      query.get(path) && h('a', { href: hashOf('jobs', { journal, prefix, name }) }, 'First page'),
      page.next && h('a', { href: hashOf('jobs', { journal, prefix, name, [path]: page.next }) }, 'Next page'))]));
  show(target,
    h('h1', { key: 'title' }, 'Jobs'),
    searchForm(
      [['Journal', 'journal', journal ?? ''], ['Queue begins with', 'prefix', prefix],
        ['Reminder begins with', 'name', name]],
      values => goTo(hashOf('jobs', values))),
    repairNews(),
    mayUse('read', 'journal') && [
      h('h2', { key: 'first' }, 'Projections'),
      section('projections', { journal }, ({ projections }) => projections.length > 0
        ? projectionsOf(projections.map(one => ({ ...one, journal }))) : hint('This journal has no projection.')),
    ],
    mayUse('read', 'queue') && [
      h('h2', { key: 'second' }, 'Reminders'),
      section('reminders', { prefix, name, offset, limit: reminderRows }, ({ queues }) =>
        queues.length > 0 ? queues.map(queue => [queueOf(queue), pagesOf(queue)]) : hint('No reminder waits or has failed.')),
    ]);
}

/** The row's own page has the whole text. */
export const problemCell = text =>
  text ? h('span', { class: 'excerpt' }, signOf('warning'), ' ', visibleLine(text)) : 'none';

const errorColumn = column('Last error', row => problemCell(row.error ?? row.warning), 'text');

/** @param {object[]} projections Each with the name of its journal. */
export const projectionsOf = projections =>
  h('div', { class: 'stacked' }, table(projections, row => `${row.journal}/${row.name}`, [
  ['Projection', ({ journal, name, paused }) =>
    [h('a', { href: hashOf('projection', { journal, name }) }, visibleName(name)), paused && ' (paused)'], 'text'],
  column('Offset', row => row.offset.toLocaleString('en'), 'number'),
  column('Lag', row => row.lagMs > 0 ? span(row.lagMs) : 'none', 'number'),
  errorColumn,
]));

const queueOf = ({ queue, revision, paused, overdueMs, failedCount, waitingCount, waiting, failed }) => h('div', { key: `queue ${queue}` },
  h('h3', null, visibleName(queue), paused && ' (paused)'),
  overdueMs > overdueMsMax
    && h('p', null, signOf('warning'), ` Its first reminder has been due for ${span(overdueMs)}.`),
  failedCount > 0 && mayUse('write', 'queue', queue)
    && actions(button('Retry all failed', () => startRepair({ path: 'reminders/retry', values: { queue, revision } }))),
  remindersOf(queue, `Failed (${failed.length} of ${failedCount.toLocaleString('en')})`, failed),
  remindersOf(queue, `Waiting (${waiting.length} of ${waitingCount?.toLocaleString('en') ?? 'very many'})`, waiting),
  failed.length + waiting.length === 0 && hint('It has no such reminder.'));

const remindersOf = (queue, title, rows) =>
  rows.length > 0 && h('div', { class: 'stacked' }, table(rows, row => `${row.name} ${row.dueAt}`, [
  [title, ({ name }) => h('a', { href: hashOf('reminder', { queue, name }) }, visibleName(name)), 'text'],
  column('Due', row => dateTime(row.dueAt)),
  column('Repeats', row => visibleName(row.repeats ?? 'no'), 'text'),
  column('Failures', row => `${row.failures}`, 'number'),
  errorColumn,
]));
