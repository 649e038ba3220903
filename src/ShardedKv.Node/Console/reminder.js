/** One reminder: its occurrences with their messages, and its repairs. */

import { read } from './api.js';
import { mayUse } from './caller.js';
import { h, show } from './dom.js';
import { actions, button, facts, hint, section } from './parts.js';
import { payloadOf } from './payload.js';
import { drawRemote, remote } from './remote.js';
import { repairNews, startRepair } from './repairs.js';
import { hashOf } from './route.js';
import { visibleBlock, visibleName } from './visible.js';
import { dateTime } from './words.js';

const refreshMs = 2000;

/** A reminder that is gone has usually been delivered, which is no failure. */
const readOrNone = values => read('reminder', { ...values, timeout: '3s' })
  .catch(problem => problem.isNoData ? { waiting: [], failed: [] } : Promise.reject(problem));

/** @param {Element} target @param {URLSearchParams} query */
export function showReminder(target, query) {
  const values = { queue: query.get('queue') ?? '', name: query.get('name') ?? '' };
  const repair = (words, path, question = {}) => mayUse('write', 'queue', values.queue)
    && button(words, () => startRepair({ values, ...question, path: `reminders/${path}` }));
  show(target,
    h('div', { key: 'head', class: 'title' }, h('h1', null, 'Reminder ', visibleName(values.name)),
      h('a', { href: hashOf('jobs', { prefix: values.queue }) }, 'Queue ', visibleName(values.queue))),
    repairNews(),
    drawRemote(remote('reminder', `${query}`, () => readOrNone(values), refreshMs), 'The reminder',
      ({ paused, revision, waiting, failed }) => waiting.length + failed.length === 0
        ? hint('The queue has no such reminder. It may have been delivered or cancelled.')
        : [
          paused && h('p', { key: 'paused', class: 'caution' }, 'Its queue is paused.'),
          actions(
            failed.length > 0 && repair('Retry', 'retry', { values: { ...values, revision } }),
            waiting.length > 0 && repair('Run now…', 'run', { title: 'Deliver this reminder now?', action: 'Run now' }),
            repair('Cancel the reminder…', 'cancel', { title: 'Cancel this reminder?', action: 'Delete it' })),
          waiting.map((one, place) => occurrenceOf(`waiting-${place}`, 'Waiting', one)),
          failed.map((one, place) => occurrenceOf(`failed-${place}`, 'Failed', one)),
        ]));
}

const occurrenceOf = (id, title, { dueAt, repeats, failures, error, message }) => section(id, title,
  facts([
    ['Due', dateTime(dueAt)],
    ['Repeats', visibleName(repeats ?? 'no')],
    ['Failures', failures],
    ...message.manifest ? [['Manifest', visibleName(message.manifest)]] : [],
  ]),
  error && h('pre', { key: 'error' }, visibleBlock(error)),
  payloadOf(message));
