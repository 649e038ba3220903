/** What the views read from a status report. The node judges the cluster's health, and the console only shows that. */

import { counted, some } from './words.js';

/** Requests to a shard that is on its way between groups wait for a moment; without a leader they fail. */
export const isServed = (status, shard) =>
  shard.state !== 'Unknown' && !shard.isFrozen
  && status.groups.some(group => group.group === shard.group && group.leaderNode);

/** The cluster does not depend on its read-only nodes, so they count only in its warnings. */
const membersOf = status => status.nodes.filter(node => !node.isDrained && !node.isReadOnly);
export const readOnlyIn = status => status.nodes.filter(node => !node.isDrained && node.isReadOnly);

const downIn = status => membersOf(status).filter(node => !node.reachable).map(node => node.name);

/** @param {string[]} down */
const hasMajorities = (status, down) => status.groups
  .map(group => group.replicas.filter(replica => !replica.isNonVoter))
  .every(voters => 2 * voters.filter(replica => !down.includes(replica.node)).length > voters.length);

/** @returns {string | null} Why groups, shards and nodes cannot be changed now; null if they can. */
export const whyNoChange = status => status.groups.some(group => group.group === 0 && group.leaderNode) ? null
  : 'The meta group g0 has no leader, so groups, shards and nodes cannot be changed.';

/**
 * @param {number} leaving How many of the nodes that answer are to be drained.
 * @returns {string | null} Why a drain cannot work now; null if it can.
 */
export function whyNoDrain(status, leaving) {
  // The meta group shrinks to the size of the largest other group.
  const replicas = Math.max(0, ...status.groups.filter(group => group.group !== 0)
    .map(group => group.replicas.filter(one => !one.isLeaving).length));
  const staying = membersOf(status).filter(node => node.reachable && !node.isDraining).length - leaving;
  const isDraining = status.nodes.some(node => node.reachable && node.isDraining && !node.isBeingReplaced);
  if (!hasMajorities(status, downIn(status)) || status.groups.some(group => !group.leaderNode)) {
    return 'No node can be drained until every group has a leader.';
  }

  return staying >= replicas ? null
    : `No node can be drained: a group has ${counted(replicas, 'copy', 'copies')}, and each needs a node of its own. `
      + (isDraining ? 'Add a node, or cancel the pending drain.' : 'Add a node first.');
}

const levels = { healthy: 'ok', degraded: 'warning', unavailable: 'failure' };

/** A text may begin with the name of a node, which is another name with a capital. */
const sentenceOf = (status, { text, remedy }) => {
  const isName = status.nodes.some(node => node.name === text.split(/[ :,]/)[0]);
  return `${isName ? text[0] : text[0].toUpperCase()}${text.slice(1).replace(/\.+$/, '')}. ${remedy}`;
};

/** @param {(finding: {code: string, severity: string}) => boolean} isWanted @returns {string[]} */
export const findingsOf = (status, isWanted) =>
  (status.health?.findings ?? []).filter(isWanted).map(finding => sentenceOf(status, finding));

/** @returns {{level: 'ok' | 'warning' | 'failure', word: string, sentence: string, reasons: string[]}} */
export function healthOf(status) {
  const { verdict, summary } = status.health;
  return {
    level: levels[verdict] ?? 'warning',
    word: verdict[0].toUpperCase() + verdict.slice(1),
    sentence: summary,
    reasons: findingsOf(status, finding => finding.severity in levels),
  };
}

/** Shards that are copied, are not served yet, or lie where they were before as well. @returns {Set<number>} */
export const movingIn = status => new Set([
  ...status.shards.filter(isMoving).map(shard => shard.shard),
  ...status.groups.flatMap(group => group.frozen),
]);

/** A shard without a leader is out of service, which is no sign of a move. */
const isMoving = shard => shard.copy || !['Serving', 'Leaderless', 'Unknown'].includes(shard.state);

/**
 * What a change still waits for.
 * @param {number} number The configuration that it made.
 * @param {number[]} leaving Groups that have to be gone.
 * @returns {string | null} Null: everything is where it belongs, and nowhere else.
 */
export function missingFor(status, number, leaving) {
  const groups = status.groups.filter(group => group.group !== 0);
  const moving = status.shards.filter(isMoving).map(shard => `s${shard.shard}`);
  const behind = groups.filter(group => (group.configuration ?? 0) < number).map(group => `g${group.group}`);
  const frozen = groups.flatMap(group => group.frozen.map(shard => `s${shard} at g${group.group}`));
  const there = groups.filter(group => leaving.includes(group.group)).map(group => `g${group.group}`);
  return status.configurationNumber < number ? 'waiting for this node to receive the change'
    : moving.length > 0 ? `${counted(moving.length, 'shard')} moving: ${some(moving)}`
    : behind.length > 0 ? `waiting for ${some(behind)} to receive the change`
    : frozen.length > 0 ? `removing the old copies: ${some(frozen)}`
    : there.length > 0 ? `removing ${some(there)}`
    : null;
}
