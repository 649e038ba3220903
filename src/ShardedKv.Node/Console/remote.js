/** What a view reads beside the status. It is read again for as long as the view is drawn with it. */

import { problemOf } from './dialog.js';
import { h } from './dom.js';
import { redraw } from './route.js';
import { clock } from './words.js';

/** @typedef {{value: any, problem: Error | null, readAt: Date | null}} Remote */

/** One for each name that the open view uses. */
const remotes = new Map();

export function forgetRemotes() {
  remotes.forEach(one => clearTimeout(one.timer));
  remotes.clear();
}

/** After a change, whatever the view shows may be out of date. */
export function readAllAgain() {
  remotes.forEach(one => void (one.isDue = true));
  redraw();
}

/** @param {string} name */
export function readAgain(name) {
  if (remotes.has(name)) {
    remotes.get(name).isDue = true;
  }

  redraw();
}

/**
 * @param {string} name
 * @param {string} question When it changes, the last answer is forgotten.
 * @param {() => Promise<unknown>} read
 * @param {number | ((value: any) => number)} everyMs The time until the next read, which may depend on the answer.
 * @returns {Remote} Its value is null until the first answer.
 */
export function remote(name, question, read, everyMs) {
  if (remotes.get(name)?.question !== question) {
    clearTimeout(remotes.get(name)?.timer);
    remotes.set(name, { question, value: null, problem: null, readAt: null, isDue: true, isBusy: false, timer: 0 });
  }

  const one = remotes.get(name);
  if (one.isDue && !one.isBusy && !document.hidden) {
    load(name, one, read, everyMs);
  }

  return one;
}

async function load(name, one, read, everyMs) {
  clearTimeout(one.timer);
  [one.isDue, one.isBusy] = [false, true];
  try {
    [one.value, one.problem, one.readAt] = [await read(), null, new Date()];
  } catch (problem) {
    one.problem = problem;
  }

  one.isBusy = false;
  if (remotes.get(name) === one) {
    one.timer = setTimeout(() => readAgain(name), typeof everyMs === 'number' ? everyMs : everyMs(one.value));
    redraw();
  }
}

/**
 * An answer that could not be renewed stays, with its time. A failure never looks like an empty result.
 * @param {Remote} one
 * @param {string} what Such as "The locks".
 * @param {(value: any) => unknown} draw
 */
export function drawRemote({ value, problem, readAt }, what, draw) {
  const age = value ? ` What follows is from ${clock(readAt)}.` : '';
  return [
    problem && h('div', { key: 'problem' }, problemOf(problem), h('p', null, `${what} could not be read.${age}`)),
    value && h('div', { key: 'value', class: problem && 'stale' }, draw(value)),
    !value && !problem && h('p', { key: 'loading' }, 'Loading …'),
  ];
}
