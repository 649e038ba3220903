/** Lines over time, with a scale and a time axis. The newest figures stand above them as text. */

import { h } from './dom.js';
import { clock } from './words.js';

const width = 600;
const height = 100;
/** The chart covers the shortest of these that holds all samples. */
const windowsMs = [60e3, 120e3, 300e3, 600e3];
/** A longer time without a sample, such as while the page was hidden, is a gap in the line. */
const gapMs = 3000;

/** The round number at the top of the scale. Its half is round too. */
function topFor(max) {
  const power = 10 ** Math.floor(Math.log10(max));
  return [1, 2, 4, 6, 8, 10].map(step => step * power).find(top => top >= max) ?? max;
}

/**
 * @param {{at: number}[]} samples The newest last.
 * @param {((sample: any) => number | null | undefined)[]} series The first is solid, and the second dashed.
 * @param {(value: number) => string} words For the scale.
 * @param {string} name
 */
export function chart(samples, series, words, name) {
  const end = samples.at(-1)?.at ?? Date.now();
  const windowMs = windowsMs.find(ms => end - ms <= samples[0]?.at) ?? windowsMs.at(samples.length > 0 ? -1 : 0);
  const shown = samples.filter(sample => sample.at >= end - windowMs);
  const top = topFor(Math.max(1, ...series.flatMap(valueOf => shown.map(sample => valueOf(sample) ?? 0))));
  const times = [end - windowMs, end - windowMs / 2, end].map(clock);
  const pointOf = (at, value) =>
    `${(width * (1 - (end - at) / windowMs)).toFixed(1)},${(height * (1 - value / top)).toFixed(1)}`;
  const label = `${name} from ${times[0]} to ${times[2]}, on a scale from 0 to ${words(top)}`;
  return h('div', { class: 'chart', role: 'img', 'aria-label': label },
    h('div', { class: 'scale' }, [words(top), words(top / 2), '0'].map(text => h('span', null, text))),
    h('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none' },
      [0, height / 2, height].map(y => h('line', { x1: 0, x2: width, y1: y, y2: y })),
      [0, width / 2, width].map(x => h('line', { x1: x, x2: x, y1: 0, y2: height })),
      series.map((valueOf, place) => h('path', { class: `series${place}`, d: pathOf(shown, valueOf, pointOf) }))),
    h('div', { class: 'times' }, times.map(text => h('span', null, text))));
}

function pathOf(samples, valueOf, pointOf) {
  return samples.map((sample, place) => {
    const [value, before] = [valueOf(sample), samples[place - 1]];
    const isJoined = before && valueOf(before) != null && sample.at - before.at <= gapMs;
    return value == null ? '' : `${isJoined ? 'L' : 'M'}${pointOf(sample.at, value)}`;
  }).join('');
}
