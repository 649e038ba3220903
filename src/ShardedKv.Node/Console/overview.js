/** The first view: is all well, how busy is it, who does what. */

import { backupWarning } from './backups.js';
import { prefixesWith } from './caller.js';
import { cluster } from './cluster.js';
import { h, show } from './dom.js';
import { findingsOf, healthOf } from './judge.js';
import { findingLine, groupLink, nodeLink, shardLink } from './links.js';
import { clusterLoad } from './load.js';
import { movesOf } from './moves.js';
import { nodesOf } from './nodes.js';
import { hint, section, table } from './parts.js';
import { signOf } from './signs.js';
import { dateTime, duration, figure, unknown } from './words.js';

const shardsMax = 5;

/** @param {Element} target */
export function showOverview(target) {
  const { status } = cluster;
  const health = healthOf(status);
  show(target,
    h('section', { key: 'health', class: `health ${health.level}` },
      h('h1', null, signOf(health.level), ' ', health.word),
      h('p', null, health.sentence, '.'),
      health.reasons.length > 0 && h('ul', null, health.reasons.map(reason => h('li', null, findingLine(reason)))),
      findingsOf(status, ({ severity }) => severity === 'warning').map(one => h('p', { class: 'caution' }, findingLine(one))),
      findingsOf(status, ({ severity }) => severity === 'note').map(one => h('p', { class: 'hint' }, findingLine(one))),
      backupWarning()),
    clusterLoad(),
    movesOf(status),
    nodesOf(status),
    deadMembersOf(status),
    groupsOf(status),
    h('div', { key: 'shards', class: 'beside' },
      rankOf(status, 'Busiest shards', 'Requests/s', 'requestsPerSecond', figure),
      rankOf(status, 'Slowest shards', 'Latency, mean', 'meanMs', duration)));
}

const deadMembersOf = ({ deadMembers }) => deadMembers && section('dead', 'Members declared dead',
  hint('Akka.Cluster has moved their entities to other members. A restart is all that such a member needs.'),
  table(deadMembers, dead => dead.address + dead.at,
    [['Member', dead => dead.address], ['When', dead => dateTime(dead.at)], ['Why', dead => dead.reason]]));

const groupsOf = status => section('groups', 'Groups',
  hint('Each group replicates its shards on several nodes, one of which is the leader. Group g0 stores the shard map.'),
  status.groups.length === 0 ? h('p', { key: 'unknown' }, 'This node does not know the groups yet.')
    : table(status.groups, group => group.group, [
      ['Group', group => `g${group.group}`],
      ['Leader', group => group.leaderNode ? nodeLink(group.leaderNode) : [signOf('failure'), ' none']],
      ['Copies on', group => [group.replicas.map((replica, index) => [index > 0 && ', ', copyOf(replica)]),
        group.standbys?.map(replica => [', ', nodeLink(replica.node), ' (standby)']),
        group.readOnlyReplicas?.map(replica => [', ', nodeLink(replica.node), ' (read-only)'])]],
      ['Shards', group => group.group === 0 ? unknown : shardsOf(status, group), 'number'],
    ]));

const copyOf = replica => [nodeLink(replica.node), replica.isLeaving ? ' (leaving)'
  : replica.role === 'learner' ? ' (catching up)'
  : replica.role === 'stopped' ? [' ', signOf('failure'), ' stopped']
  : replica.role === null && [' ', signOf('failure'), ' away']];

const shardsOf = (status, group) => [
  h('a', { href: `#shards?group=${group.group}` }, status.shards.filter(shard => shard.group === group.group).length),
  group.isLeaving && ', leaving',
];

function rankOf(status, title, unit, field, words) {
  const shards = status.shards.filter(shard => shard.load?.[field] > 0).sort((a, b) => b.load[field] - a.load[field]).slice(0, shardsMax);
  return section(field, title,
    shards.length === 0 ? hint('No shard answered a request in the last 5 seconds.')
      : table(Array.from({ length: shardsMax }, (_, index) => shards[index]), () => null, [
        ['Shard', shard => shard ? shardLink(shard.shard) : unknown],
        ['Group', shard => shard && groupLink(shard.group)],
        [unit, shard => shard && words(shard.load[field]), 'number'],
      ]),
    h('p', { class: 'pages' },
      h('a', { href: `#shards?sort=${field}` }, 'All shards'),
      field === 'requestsPerSecond' && prefixesWith('read').length > 0 && h('a', { href: '#top' }, 'Busiest keys')));
}
