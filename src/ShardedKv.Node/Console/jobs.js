/** What applications do in the background: their projections, and their waiting and failed reminders. */

import { read } from './api.js';
import { h, show } from './dom.js';
import { hint, searchForm, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { goTo, hashOf } from './route.js';
import { signOf } from './signs.js';
import { visibleName } from './visible.js';
import { dateTime, span } from './words.js';

const reminderRows = 20;
const refreshMs = 5000;
/** A reminder is overdue until its receiver has replied, so a short time means nothing. */
const overdueMsMax = 10_000;

/** @param {Element} target @param {URLSearchParams} query */
export function showJobs(target, query) {
  const [journal, prefix] = [query.get('journal') || 'default', query.get('prefix') ?? ''];
  const section = (path, values, draw) => h('div', { key: path }, drawRemote(
    remote(path, `${query}`, () => read(path, { ...values, after: query.get(path), timeout: '3s' }), refreshMs),
    `The ${path}`,
    page => [draw(page), h('p', { key: 'pages', class: 'pages' },
      query.get(path) && h('a', { href: hashOf('jobs', { journal, prefix }) }, 'First page'),
      page.next && h('a', { href: hashOf('jobs', { journal, prefix, [path]: page.next }) }, 'Next page'))]));
  show(target,
    h('h1', { key: 'title' }, 'Jobs'),
    searchForm([['Journal', 'journal', journal], ['Queue begins with', 'prefix', prefix]],
      values => goTo(hashOf('jobs', values))),
    h('h2', { key: 'first' }, 'Projections'),
    section('projections', { journal }, ({ projections }) =>
      projections.length > 0 ? projectionsOf(projections) : hint('This journal has no projection.')),
    h('h2', { key: 'second' }, 'Reminders'),
    section('reminders', { prefix, limit: reminderRows }, ({ queues }) =>
      queues.length > 0 ? queues.map(queueOf) : hint('No reminder waits or has failed.')));
}

const column = (title, cell, classes) =>
  [title, row => [h('span', { class: 'label' }, `${title} `), cell(row)], classes];
const problemOf = text => text ? [signOf('warning'), ' ', visibleName(text)] : 'none';
const errorColumn = column('Last error', row => problemOf(row.error ?? row.warning), 'text');

const projectionsOf = projections => h('div', { class: 'stacked' }, table(projections, row => row.name, [
  ['Projection', row => [visibleName(row.name), row.paused && ' (paused)'], 'text'],
  column('Offset', row => row.offset.toLocaleString('en'), 'number'),
  column('Lag', row => row.lagMs > 0 ? span(row.lagMs) : 'none', 'number'),
  errorColumn,
]));

const queueOf = ({ queue, overdueMs, failedCount, waiting, failed }) => h('div', { key: `queue ${queue}` },
  h('h3', null, visibleName(queue)),
  overdueMs > overdueMsMax
    && h('p', null, signOf('warning'), ` Its first reminder has been due for ${span(overdueMs)}.`),
  remindersOf(`Failed (${failed.length} of ${failedCount.toLocaleString('en')})`, failed),
  remindersOf('Next', waiting));

const remindersOf = (title, rows) => rows.length > 0 && h('div', { class: 'stacked' }, table(rows, row => row.name, [
  [title, row => visibleName(row.name), 'text'],
  column('Due', row => dateTime(row.dueAt)),
  column('Repeats', row => visibleName(row.repeats ?? 'no'), 'text'),
  column('Failures', row => `${row.failures}`, 'number'),
  errorColumn,
]));
