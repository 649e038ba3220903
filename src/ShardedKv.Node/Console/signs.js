/** A state has a shape and a word, so that it can be read without its colour. */

import { h } from './dom.js';

const shapes = { ok: '✓', warning: '!', failure: '✕', busy: '…' };

/** The word beside it says the same, so it is not read out. @param {'ok' | 'warning' | 'failure' | 'busy'} level */
export const signOf = level => h('span', { class: `sign ${level}`, 'aria-hidden': 'true' }, shapes[level]);
