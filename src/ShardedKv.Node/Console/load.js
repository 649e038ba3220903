/** The load of the cluster, a node or a shard: the newest figures, and their charts. */

import { chart } from './chart.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { duration, figure, unknown } from './words.js';

const short = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

const rate = { now: value => `${figure(value)} /s`, scale: value => `${short.format(value)}/s` };
const time = { now: duration, scale: ms => ms >= 1000 ? `${short.format(ms / 1000)} s` : `${short.format(ms)} ms` };

const requests = { ...rate, lines: [['Requests', 'requestsPerSecond'], ['Writes', 'writesPerSecond']] };
const failures = { ...rate, lines: [['Failures', 'failuresPerSecond']] };
const percentiles = { ...time, lines: [['Latency, median', 'p50Ms'], ['Latency, p99', 'p99Ms']] };
const mean = { ...time, lines: [['Latency, mean', 'meanMs']] };

export const clusterLoad = () => chartsOf([requests, failures, percentiles], sample => sample.load);

/** @param {string} name */
export const nodeLoad = name => chartsOf([requests, failures, percentiles], sample => sample.nodes?.get(name));

/** @param {number} shard */
export const shardLoad = shard => chartsOf([requests, mean], sample => sample.shards?.get(shard));

function chartsOf(charts, loadIn) {
  const newest = loadIn(cluster.history.at(-1) ?? {});
  return h('section', { key: 'load', class: 'charts', 'aria-label': 'Load over the last 5 seconds' },
    charts.map(({ lines, now, scale }) => h('div', null,
      h('dl', { class: 'figures' }, lines.map(([name, field], place) => h('div', null,
        h('dt', { class: `series${place}` }, name),
        h('dd', null, newest?.[field] == null ? unknown : now(newest[field]))))),
      chart(
        cluster.history,
        lines.map(([, field]) => sample => loadIn(sample)?.[field]),
        scale,
        lines.map(([name]) => name).join(' and ')))));
}
