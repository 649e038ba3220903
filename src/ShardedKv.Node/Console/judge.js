/** What the views read from a status report. The node judges the cluster's health, and the console only shows that. */

/** Requests to a shard that is on its way between groups wait for a moment; without a leader they fail. */
export const isServed = (status, shard) =>
  shard.state !== 'Unknown' && !shard.isFrozen
  && status.groups.some(group => group.group === shard.group && group.leaderNode);

/** @returns {string | null} Why groups, shards and nodes cannot be changed now; null if they can. */
export const whyNoChange = status => status.groups.some(group => group.group === 0 && group.leaderNode) ? null
  : 'The meta group g0 has no leader, so groups, shards and nodes cannot be changed.';

const levels = { healthy: 'ok', degraded: 'warning', unavailable: 'failure' };

/** A text may begin with the name of a node, which is another name with a capital. */
const sentenceOf = (status, { text, remedy }) => {
  const isName = status.nodes.some(node => node.name === text.split(/[ :,]/)[0]);
  return `${isName ? text[0] : text[0].toUpperCase()}${text.slice(1).replace(/\.+$/, '')}. ${remedy}`;
};

/** @param {(finding: {code: string, severity: string}) => boolean} isWanted */
export const findingsOf = (status, isWanted) =>
  (status.health?.findings ?? []).filter(isWanted).map(one => ({ code: one.code, text: sentenceOf(status, one) }));

/** @returns {{level: 'ok' | 'warning' | 'failure', word: string, sentence: string, reasons: object[]}} */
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
