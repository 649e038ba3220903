/** Conclusions from a status report; `skv health` and `skv move --wait` draw the same. */

import { counted, some } from './words.js';

/** Requests to a shard that is on its way between groups wait for a moment; without a leader they fail. */
export const isServed = (status, shard) =>
  shard.state !== 'Unknown' && status.groups.some(group => group.group === shard.group && group.leaderNode);

/** @returns {{level: 'ok' | 'warning' | 'failure', word: string, sentence: string, reasons: string[]}} */
export function healthOf(status) {
  const served = status.shards.filter(shard => isServed(status, shard)).length;
  const nodes = status.nodes.filter(node => !node.isDrained);
  const reasons = [
    ...nodes.filter(node => !node.reachable).map(node =>
      `${node.name} does not answer${node.replicas ? `, and ${counted(node.replicas, 'copy', 'copies')} of data with it` : ''}. Restart it, or drain it if it will not come back.`),
    ...nodes.filter(node => node.reachable && isSilent(status, node)).map(node => `${node.name} gave no figures in time. If that goes on, look at its log and its load.`),
    ...nodes.filter(node => node.fault).map(node => `${node.name}: ${node.fault}`),
    ...nodes.filter(node => node.detour).map(node => `${node.name} ${node.detour}`),
    ...status.groups.filter(group => !group.leaderNode).map(group => group.group === 0
      ? 'The meta group g0 has no leader: keys are served, but groups, shards and nodes cannot be changed.'
      : `g${group.group} has no leader: its ${counted(status.shards.filter(shard => shard.group === group.group).length, 'shard')} cannot be read or written.`),
    ...status.groups.filter(group => group.leaderNode).flatMap(group => {
      // A copy that is only moved is not missing: the old one stays until the new one has everything.
      const wanted = group.replicas.filter(replica => !replica.isLeaving);
      const whole = group.replicas.filter(isWhole).length;
      const lacking = wanted.filter(replica => replica.role && !isWhole(replica));
      return whole >= wanted.length || lacking.length === 0 ? []
        : [`g${group.group} has ${whole} of ${wanted.length} copies: ${lacking.map(whatIsWith).join(', ')}.`];
    }),
  ];
  const sentence = `${served} of ${counted(status.shards.length, 'shard')} served, ${nodes.filter(node => node.reachable).length} of ${counted(nodes.length, 'node')} answering`;
  return status.shards.length === 0 ? { level: 'warning', word: 'Starting', sentence: 'The cluster has no shards yet', reasons }
    : served < status.shards.length ? { level: 'failure', word: 'Unavailable', sentence, reasons }
    : reasons.length > 0 ? { level: 'warning', word: 'Degraded', sentence, reasons }
    : { level: 'ok', word: 'Healthy', sentence, reasons };
}

const isWhole = replica => ['leader', 'follower', 'candidate'].includes(replica.role);

/** None of its replicas has said anything. */
function isSilent(status, node) {
  const replicas = status.groups.flatMap(group => group.replicas).filter(replica => replica.node === node.name);
  return replicas.length > 0 && replicas.every(replica => !replica.role);
}

const whatIsWith = replica => replica.role === 'learner' ? `${replica.node} is still being sent the data`
  : `${replica.node} has stopped after a failed write, see its log`;

/** Shards that are copied, are not served yet, or lie where they were before as well. @returns {Set<number>} */
export const movingIn = status => new Set([
  ...status.shards.filter(shard => shard.copy || !['Serving', 'Leaderless', 'Unknown'].includes(shard.state)).map(shard => shard.shard),
  ...status.groups.flatMap(group => group.frozen),
]);

/**
 * What a change still waits for.
 * @param {number} number The configuration that it made.
 * @param {number[]} leaving Groups that have to be gone.
 * @returns {string | null} Null: everything is where it belongs, and nowhere else.
 */
export function missingFor(status, number, leaving) {
  const groups = status.groups.filter(group => group.group !== 0);
  const unserved = status.shards.filter(shard => shard.state !== 'Serving').map(shard => `s${shard.shard}`);
  const behind = groups.filter(group => (group.configuration ?? 0) < number).map(group => `g${group.group}`);
  const frozen = groups.flatMap(group => group.frozen.map(shard => `s${shard} at g${group.group}`));
  const there = groups.filter(group => leaving.includes(group.group)).map(group => `g${group.group}`);
  return status.configurationNumber < number ? 'waiting for this node to hear of it'
    : unserved.length > 0 ? `${counted(unserved.length, 'shard')} on the way: ${some(unserved)}`
    : behind.length > 0 ? `waiting for ${some(behind)} to hear of it`
    : frozen.length > 0 ? `clearing up where the data was: ${some(frozen)}`
    : there.length > 0 ? `dissolving ${some(there)}`
    : null;
}
