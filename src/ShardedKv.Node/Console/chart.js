/** A line of figures, one after each look. The figure itself stands beside it as text, so the line is no news to who cannot see it. */

import { h } from './dom.js';

const width = 240;
const height = 40;

/** @param {(number | null | undefined)[]} values The last one is now. */
export function chart(values) {
  const count = Math.max(30, values.length);
  const max = Math.max(1e-9, ...values.filter(value => value != null));
  const lines = [[]];
  values.forEach((value, index) => {
    if (value == null) {
      lines.push([]);
    } else {
      const x = width - (values.length - 1 - index) * width / (count - 1);
      lines.at(-1).push(`${x.toFixed(1)},${(height - 1 - value / max * (height - 3)).toFixed(1)}`);
    }
  });

  return h('svg', { class: 'chart', viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    h('line', { x1: 0, x2: width, y1: height - .5, y2: height - .5 }),
    lines.filter(line => line.length > 1).map(line => h('polyline', { points: line.join(' ') })));
}
