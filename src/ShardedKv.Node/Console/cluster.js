/** What this page knows of the cluster: the node's last report, how old it is, and the load of the last minutes. */

import { ask } from './api.js';
import { may, mustSignIn } from './caller.js';
import { isServed } from './judge.js';

/** Together less than 2 s: as long as a node that does not answer may go unnoticed. */
const pollMs = 700;
const patienceMinMs = 900;
/** It grows on a slow connection. */
let patienceMs = patienceMinMs;
/** About ten minutes. */
const historyMax = 860;

/** @typedef {{requestsPerSecond: number, writesPerSecond: number, failuresPerSecond?: number, meanMs?: number, p50Ms?: number, p99Ms?: number}} Load */

/** Without requests there is no load in a report. @type {Load} */
const idle = { requestsPerSecond: 0, writesPerSecond: 0, failuresPerSecond: 0 };

export const cluster = {
  /** @type {any} As `GET /v1/status` has it; null before the first answer. */
  status: null,
  /** @type {Date | null} Of the last report. */
  seenAt: null,
  /** @type {import('./api.js').Problem | null} Null while the node answers. */
  problem: null,
  /**
   * The newest last. A load that is unknown is missing.
   * @type {{at: number, load?: Load, nodes?: Map<string, Load>, shards?: Map<number, Load>}[]}
   */
  history: [],
};

const listeners = new Set();

/** Only this shard's load is kept, because the history of thousands would take too much memory. */
let followedShard = null;

/** @param {number} shard */
export function followShard(shard) {
  followedShard = shard;
  const newest = cluster.history.at(-1);
  if (newest?.load) {
    newest.shards = shardLoadIn(cluster.status);
  }
}

const shardLoadIn = status => new Map(status.shards
  .filter(shard => shard.shard === followedShard && (shard.load || isServed(status, shard)))
  .map(shard => [shard.shard, shard.load ?? idle]));

const loadsIn = status => ({
  load: status.load,
  nodes: new Map(status.nodes.filter(node => node.reachable).map(node => [node.name, node.load ?? idle])),
  shards: shardLoadIn(status),
});

/** Calls back after each answer, and after each that did not come. @param {() => void} listener */
export const watch = listener => void listeners.add(listener);

async function look() {
  const began = performance.now();
  try {
    const response = await ask('status?timeout=700ms', { timeoutMs: patienceMs });
    const status = await response.json();
    cluster.status = { ...status, load: status.load ?? idle };
    cluster.seenAt = new Date();
    cluster.problem = null;
  } catch (problem) {
    cluster.problem = problem;
  }

  patienceMs = Math.min(5000, Math.max(patienceMinMs, Math.round(2 * (performance.now() - began))));
  const sample = { at: Date.now(), ...!cluster.problem && loadsIn(cluster.status) };
  cluster.history = [...cluster.history, sample].slice(-historyMax);
  listeners.forEach(listener => listener());
  return began;
}

let timer = 0;
let isLooking = false;

/** Asks about once a second while somebody can see the page. */
export async function poll() {
  clearTimeout(timer);
  if (isLooking || document.hidden || mustSignIn || !may('monitor')) {
    return;
  }

  isLooking = true;
  const began = await look();
  isLooking = false;
  timer = setTimeout(poll, Math.max(50, began + pollMs - performance.now()));
}
