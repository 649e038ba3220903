/** What a serializer has written: an event, a snapshot, a reminder's message or a value. */

import { fieldOf } from './bytes.js';
import { h } from './dom.js';
import { hint } from './parts.js';
import { hashOf } from './route.js';
import { formsOf } from './value.js';
import { visibleBlock, visibleName } from './visible.js';
import { dateTime, size } from './words.js';

/** JSON is indented, and protobuf is shown by field number. */
export function payloadOf(stored) {
  const bytes = fieldOf(stored, 'payload');
  const { forms, best } = formsOf(bytes, bytes.length === stored.payloadBytes);
  return stored.protobuf ? h('pre', { title: 'Read as protobuf, by field number' }, visibleBlock(stored.protobuf))
    : bytes.length > 0 && h('pre', { class: best }, best === 'bytes' ? forms.bytes : visibleBlock(forms[best]));
}

export function sizeOf(stored) {
  const { length } = fieldOf(stored, 'payload');
  return length === stored.payloadBytes ? size(length) : `the first ${size(length)} of ${size(stored.payloadBytes)}`;
}

/** @param {string} journal @param {{persistenceId: string, sequenceNr: number}} event */
export const entityLink = (journal, { persistenceId: id, sequenceNr }) =>
  h('a', { href: hashOf('events', { journal, id, from: sequenceNr > 25 ? sequenceNr : null }) }, visibleName(id));

/** @param {string} journal @param {object} event Or a snapshot. @param {string} [sign] Stands before its number. */
export function eventOf(journal, event, sign = '#') {
  const title = h('h2', null, event.persistenceId && [entityLink(journal, event), ' '], `${sign}${event.sequenceNr}`);
  const tagOf = tag => h('a', { href: hashOf('newest', { journal, tag }) }, visibleName(tag));
  return h('article', { key: `${sign}${event.offset ?? event.sequenceNr}`, class: 'event' }, title, event.large
    ? hint('The write that ends with this event is too large to show here. Use ', h('code', null, 'skv events'), '.')
    : event.timestamp && [
      h('p', { class: 'facts' },
        event.manifest && h('span', null, visibleName(event.manifest)), ' ',
        h('span', null, dateTime(event.timestamp)), ' ',
        event.offset && [h('span', null, `offset ${event.offset}`), ' '],
        h('span', null, sizeOf(event)),
        event.tags?.map(tag => [' ', h('span', null, 'tag ', tagOf(tag))])),
      payloadOf(event),
    ]);
}
