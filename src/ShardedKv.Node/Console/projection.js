/** One projection: what stops it, what it has skipped, and its repairs. */

import { read } from './api.js';
import { bytesOf } from './bytes.js';
import { hasRight, mayUse, usualJournal } from './caller.js';
import { h, show } from './dom.js';
import { actions, button, choice, column, facts, hint, section, table } from './parts.js';
import { entityLink, eventOf } from './payload.js';
import { drawRemote, remote } from './remote.js';
import { repairNews, startRepair } from './repairs.js';
import { hashOf } from './route.js';
import { visibleBlock, visibleLine, visibleName } from './visible.js';
import { dateTime, span } from './words.js';

const refreshMs = 2000;

/** @param {Element} target @param {URLSearchParams} query */
export function showProjection(target, query) {
  const values = { journal: query.get('journal') || usualJournal(), name: query.get('name') ?? '' };
  const page = remote('projection', `${query}`,
    () => read('projection', { ...values, from: query.get('from'), timeout: '3s' })
      .catch(problem => problem.isNoData ? {} : Promise.reject(problem)), refreshMs);
  const repair = (words, path, question = {}) => mayUse('write', 'journal', values.journal) && button(words,
    () => startRepair({ ...question, path: `projections/${path}`, values: { ...values, ...question.values } }));
  show(target,
    h('div', { key: 'head', class: 'title' }, h('h1', null, 'Projection ', visibleName(values.name)),
      h('a', { href: hashOf('jobs', { journal: values.journal }) }, 'All jobs')),
    repairNews(),
    drawRemote(page, 'The projection', detail => !detail.status ? hint('The journal has no such projection.') : [
      factsOf(values.journal, detail),
      repairsOf(detail, repair),
      detail.status.warning && h('p', { key: 'warning', class: 'caution' }, visibleLine(detail.status.warning)),
      detail.stops.map((stop, place) => stopOf(values.journal, stop, place, repair)),
      detail.skipped.length > 0 && skippedOf(values, detail),
    ]));
}

const factsOf = (journal, { status, tag, readModelPrefix, version, slices }) => facts([
  ['State', status.paused ? 'paused' : status.error ? 'failing' : 'active'],
  ...status.rebuiltPercent === undefined ? [] : [['Rebuild',
    status.rebuiltPercent < 100 ? `${status.rebuiltPercent} % replayed` : 'replacing the old read model']],
  ['Offset', status.offset.toLocaleString('en')],
  ['Lag', status.lagMs > 0 ? span(status.lagMs) : 'none'],
  ['Follows',
    h('a', { href: hashOf('newest', { journal, tag }) }, tag ? ['the tag ', visibleName(tag)] : 'all events')],
  ['Read model', readModelPrefix ? visibleName(readModelPrefix) : 'none'],
  ['Version', version],
  ['Slices', slices],
]);

const repairsOf = ({ status, readModelPrefix, revision }, repair) => actions(
  !status.paused && repair('Pause', 'pause', { values: { revision } }),
  (status.paused || status.error) && repair(status.paused ? 'Resume' : 'Try again', 'resume', { values: { revision } }),
  status.warning && repair('Dismiss the warning', 'dismiss-warning', { values: { warning: status.warning } }),
  (!readModelPrefix || hasRight('write', bytesOf(readModelPrefix)))
    && repair('Rebuild…', 'rebuild', { title: 'Rebuild this projection?', action: 'Rebuild' }),
  status.rebuiltPercent < 100 && repair('Cancel the rebuild', 'cancel-rebuild', { values: { revision } }),
  repair('Delete…', 'delete', {
    title: 'Delete this projection?',
    action: 'Delete',
    fields: readModelPrefix
      && [choice('Its read model', 'read-model', [['false', 'Keep it'], ['true', 'Delete it too']])],
  }));

const stopOf = (journal, { error, event }, place, repair) => section(`stop-${place}`, 'What stops it',
  h('p', null, visibleLine(error.split('\n')[0])),
  event && [
    eventOf(journal, event),
    actions(repair('Skip this event…', 'skip',
      { title: 'Skip this event?', action: 'Skip', values: { 'event-offset': event.offset } })),
  ],
  error.includes('\n') && h('pre', null, visibleBlock(error)));

const skippedOf = (values, { skipped, next }) => section('skipped', 'Skipped events',
  h('div', { class: 'stacked' }, table(skipped, row => row.event.offset, [
    ['Event', ({ event }) => [entityLink(values.journal, event), ` #${event.sequenceNr}`], 'text'],
    column('Offset', row => row.event.offset, 'number'),
    column('Skipped', row => dateTime(row.skippedAt)),
    column('Error', row => visibleLine(row.error), 'text'),
  ])),
  next && h('p', { class: 'pages' }, h('a', { href: hashOf('projection', { ...values, from: next }) }, 'Next page')));
