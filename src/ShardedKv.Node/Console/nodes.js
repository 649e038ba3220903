/** The table of all nodes, and the words for a node's state. */

import { nodeLink } from './links.js';
import { section, table } from './parts.js';
import { signOf } from './signs.js';
import { counted, duration, figure, size, span, unknown } from './words.js';

export const remarksOn = node =>
  [node.fault, node.detour && `${node.name} ${node.detour}`, node.certificateWarning, node.securityWarning]
    .filter(Boolean);

export const nodeState = node => [stateOf(node), node.isReadOnly && ', read-only'];

const stateOf = node => node.isDrained ? [signOf('ok'), ' drained, can be stopped']
  : node.isBeingReplaced ? [signOf('busy'), ` being replaced, ${counted(node.replicas, 'copy', 'copies')} left`]
  : !node.reachable ? [signOf(node.isReadOnly ? 'warning' : 'failure'), ' no answer']
  : node.isStopping ? [signOf('warning'), ' stopping']
  : node.isDraining ? [signOf('busy'), ` draining, ${counted(node.replicas, 'copy', 'copies')} left`]
  : node.isDiskFull ? [signOf('warning'), ' disk full']
  : node.isReady === false ? [signOf('warning'), ' not ready']
  : remarksOn(node).length > 0 ? [signOf('warning'), ' has a warning']
  : [signOf('ok'), ' answers'];

export const uptimeOf = node => node.uptimeMs == null ? unknown : span(node.uptimeMs);

/** Without a leader there is nothing to measure it by. */
export const lagOf = (status, node) => node.lagEntries == null || !status.groups.some(group => group.leaderNode)
  ? unknown : counted(node.lagEntries, 'entry', 'entries') + (node.lagMs >= 1000 ? `, ${span(node.lagMs)}` : '');

export function nodesOf(status) {
  const led = node => status.groups.filter(group => group.leaderNode === node.name).length;
  return section('nodes', 'Nodes',
    table(status.nodes, node => node.name, [
      ['Node', node => nodeLink(node.name)],
      ['State', nodeState],
      ['Requests/s', node => figure(node.load?.requestsPerSecond ?? (node.version ? 0 : null)), 'number'],
      ['Latency, p99', node => duration(node.load?.p99Ms), 'number wide'],
      ['Leads', node => node.reachable ? counted(led(node), 'group') : unknown, 'number wide'],
      ['Lag', node => lagOf(status, node), 'number wide'],
      ['Free disk', node => size(node.diskFreeBytes), 'number'],
      ['Memory', node => size(node.memoryBytes), 'number wide'],
      ['Uptime', uptimeOf, 'number wide'],
      ['Version', node => node.version?.split('+')[0] ?? unknown, 'wide'],
    ]));
}
