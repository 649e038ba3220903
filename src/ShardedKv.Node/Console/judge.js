/** Conclusions from a status report; `skv health` and `skv move --wait` draw the same. */

import { counted, listed, some, span } from './words.js';

/** Requests to a shard that is on its way between groups wait for a moment; without a leader they fail. */
export const isServed = (status, shard) =>
  shard.state !== 'Unknown' && !shard.isFrozen
  && status.groups.some(group => group.group === shard.group && group.leaderNode);

/** The cluster does not depend on its read-only nodes, so they count only in its warnings. */
const membersOf = status => status.nodes.filter(node => !node.isDrained && !node.isReadOnly);
export const readOnlyIn = status => status.nodes.filter(node => !node.isDrained && node.isReadOnly);

const lagMsMax = 10_000;
export const isFarBehind = node => node.lagMs >= lagMsMax;

const downIn = status => membersOf(status).filter(node => !node.reachable).map(node => node.name);

/** @param {string[]} down */
const hasMajorities = (status, down) => status.groups.every(group =>
  2 * group.replicas.filter(replica => !down.includes(replica.node)).length > group.replicas.length);

/** @returns {string | null} Which nodes are missing, and which to start; null if this node reaches all. */
export function outageOf(status) {
  const yielded = "this node's cluster was created on an empty data directory";
  if (status.nodes.some(node => node.self && node.fault?.startsWith(yielded))) {
    return 'This cluster was created by accident beside an older one, and has stopped serving.';
  }

  if (status.recovery?.isUnfinished) {
    return 'A recovery is unfinished. If none is running, run `skv recover` again. Keep the lost nodes off.';
  }

  if (status.recovery?.lostNodes.length > 0) {
    return `A recovery has given up ${listed(status.recovery.lostNodes, 'and')}. Start each with an empty data directory.`;
  }

  const down = downIn(status);
  if (down.length === 0) {
    return null;
  }

  // Where a majority is lost, the nodes that would each bring it back alone.
  const enough = hasMajorities(status, down) ? []
    : down.filter(one => hasMajorities(status, down.filter(other => other !== one)));
  const replaced = hasMajorities(status, down)
    ? down.filter(name => status.nodes.some(node => node.name === name && node.isBeingReplaced)) : [];
  const missed = down.filter(name => !replaced.includes(name));
  const from = status.nodes.find(node => node.self)?.name ?? 'the node that answered';
  return [
    `${down.length} of ${membersOf(status).length} nodes ${down.length === 1 ? 'is' : 'are'} `
      + `not reachable from ${from}.`,
    replaced.length > 0 && `The cluster is replacing ${listed(replaced, 'and')}.`,
    missed.length > 0 && `Start ${enough.length > 0 ? listed(enough, 'or') : listed(missed, 'and')}, `
      + `or check the network if ${missed.length === 1 ? 'it is' : 'they are'} running.`,
  ].filter(Boolean).join(' ');
}

/** What will go wrong if nobody acts. The cluster is healthy meanwhile. @returns {string[]} */
export const warningsOf = status => ['securityWarning', 'certificateWarning'].flatMap(field =>
  [...new Set(status.nodes.map(node => node[field]).filter(Boolean))].map(warning =>
    `${some(status.nodes.filter(node => node[field] === warning).map(node => node.name))}: ${warning}`))
  .concat((status.linkWarnings ?? []).map(warning => `${warning}.`))
  .concat(readOnlyIn(status).flatMap(node =>
    concernsOf(status, node).map(concern => `The read-only node ${node.name} ${concern}.`)));

function concernsOf(status, node) {
  const stopped = status.groups.filter(group =>
    group.readOnlyReplicas?.some(replica => replica.node === node.name && replica.role === 'stopped'));
  return [
    !node.reachable && 'does not answer. Start it, check the network, or drain it if it will not come back',
    isFarBehind(node) && `is ${span(node.lagMs)} behind`,
    node.isDiskFull && 'has a full disk',
    node.fault && `has a fault: ${node.fault}`,
    stopped.length > 0 && `has stopped following ${some(stopped.map(group => `g${group.group}`))}; see its log`,
  ].filter(Boolean);
}

/** @returns {string | null} Null if all nodes that have reported run the same version. */
export function versionWarning(status) {
  const hasReported = node => node.version || (node.reachable && node.replicas > 0 && !isSilent(status, node));
  const nodes = status.nodes.filter(hasReported);
  const versionOf = node => node.version ?? 'an older version';
  const versions = [...new Set(nodes.map(versionOf))].map(version =>
    `${version} on ${some(nodes.filter(node => versionOf(node) === version).map(node => node.name))}`);
  return versions.length < 2 ? null
    : `The nodes run different versions: ${versions.join('; ')}. Finish the upgrade on all nodes.`;
}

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

function adviceFor(status, node) {
  if (node.isBeingReplaced) {
    return `${node.name} has left, and the cluster is replacing it.`;
  }

  const copies = node.replicas ? ` It has ${counted(node.replicas, 'copy', 'copies')} of data.` : '';
  const drain = node.isDraining || whyNoDrain(status, 0) ? '' : ' Drain it if it will not come back.';
  return `${node.name} does not answer.${copies} If it is running, check the network.${drain}`;
}

function leaderlessIn(status) {
  const groups = status.groups.filter(group => group.group !== 0 && !group.leaderNode).map(group => group.group);
  const shards = counted(status.shards.filter(shard => groups.includes(shard.group)).length, 'shard');
  const names = some(groups.map(group => `g${group}`));
  const verb = groups.length === 1 ? 'has' : 'have';
  return [
    groups.length > 0 && `${names} ${verb} no leader: ${shards} cannot be read or written.`,
    status.groups.length > 0 && whyNoChange(status),
  ].filter(Boolean);
}

/** @returns {{level: 'ok' | 'warning' | 'failure', word: string, sentence: string, reasons: string[]}} */
export function healthOf(status) {
  const served = status.shards.filter(shard => isServed(status, shard)).length;
  const nodes = membersOf(status);
  const frozen = status.shards.filter(shard => shard.isFrozen).map(shard => `s${shard.shard}`);
  const reasons = [
    ...nodes.filter(node => !node.reachable).map(node => adviceFor(status, node)),
    ...nodes.filter(node => node.reachable && isSilent(status, node))
      .map(node => `${node.name} did not report its statistics in time. If this persists, check its log and load.`),
    ...nodes.filter(node => node.isStopping).map(node => `${node.name} is stopping.`),
    ...status.redundancyWarning ? [`Do not stop another node: ${status.redundancyWarning}.`] : [],
    ...nodes.filter(node => node.fault).map(node => `${node.name}: ${node.fault}`),
    ...nodes.filter(node => node.detour).map(node => `${node.name} ${node.detour}`),
    ...nodes.filter(node => node.isDiskFull)
      .map(node => `The disk of ${node.name} is full. Delete keys or add disk space.`),
    ...leaderlessIn(status),
    ...frozen.length > 0 ? [`Stuck in a move between groups, and not served: ${some(frozen)}.`] : [],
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
  const full = status.groups.filter(group => group.refusesWrites).map(group => `g${group.group}`);
  const refusal = `Disks are full, so writes to ${some(full)} are refused. Reads and deletes work`;
  return status.shards.length === 0
    ? { level: 'warning', word: 'Starting', sentence: 'This node does not know the shards yet', reasons }
    : served < status.shards.length ? { level: 'failure', word: 'Unavailable', sentence, reasons }
    : full.length > 0 ? { level: 'failure', word: 'Writes refused', sentence: refusal, reasons }
    : reasons.length > 0 ? { level: 'warning', word: 'Degraded', sentence, reasons }
    : { level: 'ok', word: 'Healthy', sentence, reasons };
}

const isWhole = replica => ['leader', 'follower', 'candidate'].includes(replica.role);

/** None of its replicas has said anything. */
function isSilent(status, node) {
  const replicas = status.groups.flatMap(group => group.replicas).filter(replica => replica.node === node.name);
  return replicas.length > 0 && replicas.every(replica => !replica.role);
}

const whatIsWith = replica => replica.role === 'learner' ? `${replica.node} is still receiving the data`
  : replica.role === 'fetching' ? `${replica.node} is fetching the data again`
  : `the copy on ${replica.node} has stopped, see its log`;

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
