/** After which time a key goes, as a part of a form. */

import { Problem } from './api.js';
import { h } from './dom.js';

const units = [['seconds', 1e3], ['minutes', 60e3], ['hours', 3600e3], ['days', 86400e3]];

/** @param {boolean} [expires] Its time is then left empty, because a rounded one would change it. */
export function expiryField(expires = false) {
  const choose = event => { event.target.form.elements.expires.value = 'after'; };
  return h('fieldset', { class: 'expiry' },
    h('legend', null, 'Expires'),
    h('label', null, h('input', { type: 'radio', name: 'expires', value: 'never', checked: !expires }), 'never'),
    h('label', null, h('input', { type: 'radio', name: 'expires', value: 'after', checked: expires }), 'after'),
    h('input', { type: 'number', name: 'time', min: 1, value: !expires && 10, 'aria-label': 'Time', oninput: choose }),
    h('select', { name: 'unit', 'aria-label': 'Unit', onchange: choose },
      units.map(([name, ms]) => h('option', { value: ms, selected: name === 'minutes' }, name))));
}

/** @param {HTMLFormElement} form @returns {number | undefined} In milliseconds; undefined for never. */
export function expiryIn({ elements: { expires, time, unit } }) {
  if (expires.value === 'after' && !time.value) {
    throw new Problem({ title: 'Enter a time', detail: 'Nothing was changed.' });
  }

  return expires.value === 'after' ? time.value * unit.value : undefined;
}
