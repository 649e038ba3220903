/** After which time a key goes, as a part of a form. */

import { h } from './dom.js';

export const expiryField = () => h('fieldset', { class: 'expiry' },
  h('legend', null, 'Expires'),
  h('label', null, h('input', { type: 'radio', name: 'expires', value: 'never', checked: true }), 'never'),
  h('label', null, h('input', { type: 'radio', name: 'expires', value: 'after' }), 'after'),
  h('input', { type: 'number', name: 'time', min: 1, value: 10, 'aria-label': 'Time', oninput: event => { event.target.form.elements.expires.value = 'after'; } }),
  h('select', { name: 'unit', 'aria-label': 'Unit', onchange: event => { event.target.form.elements.expires.value = 'after'; } },
    [['s', 'seconds'], ['m', 'minutes'], ['h', 'hours'], ['d', 'days']].map(([unit, name]) => h('option', { value: unit, selected: unit === 'm' }, name))));

/** @param {HTMLFormElement} form @returns {string | null} As `expires-after` takes it; null for never. */
export const expiryIn = form => form.elements.expires.value === 'never' ? null : `${form.elements.time.value}${form.elements.unit.value}`;
