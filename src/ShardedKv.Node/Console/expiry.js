/** After which time a key goes, as a part of a form. */

import { h } from './dom.js';

const units = [['s', 'seconds', 1e3], ['m', 'minutes', 60e3], ['h', 'hours', 3600e3], ['d', 'days', 86400e3]];

/** @param {number | null} [leftMs] The time that the key has left now; null if it does not expire. */
export function expiryField(leftMs = null) {
  const ms = leftMs ?? 600e3;
  const [chosen, , length] = units.findLast(([, , length]) => ms >= 3 * length) ?? units[0];
  const choose = event => { event.target.form.elements.expires.value = 'after'; };
  const time = Math.max(1, Math.round(ms / length));
  return h('fieldset', { class: 'expiry' },
    h('legend', null, 'Expires'),
    h('label', null, h('input', { type: 'radio', name: 'expires', value: 'never', checked: leftMs === null }), 'never'),
    h('label', null, h('input', { type: 'radio', name: 'expires', value: 'after', checked: leftMs !== null }), 'after'),
    h('input', { type: 'number', name: 'time', min: 1, value: time, 'aria-label': 'Time', oninput: choose }),
    h('select', { name: 'unit', 'aria-label': 'Unit', onchange: choose },
      units.map(([unit, name]) => h('option', { value: unit, selected: unit === chosen }, name))));
}

/** @param {HTMLFormElement} form @returns {string | null} As `expires-after` takes it; null for never. */
export const expiryIn = form => form.elements.expires.value === 'never' ? null : `${form.elements.time.value}${form.elements.unit.value}`;
