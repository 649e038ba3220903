/** The first view: is all well, how busy is it, who does what. */

import { backupWarning } from './backups.js';
import { prefixesWith } from './caller.js';
import { cluster } from './cluster.js';
import { h, show } from './dom.js';
import { findingsOf, healthOf } from './judge.js';
import { groupLink, linked, nodeLink, shardLink } from './links.js';
import { clusterLoad } from './load.js';
import { movesOf } from './moves.js';
import { nodesOf } from './nodes.js';
import { signOf } from './signs.js';
import { duration, figure, unknown } from './words.js';

const shardsMax = 5;

/** @param {Element} target */
export function showOverview(target) {
  const { status } = cluster;
  const health = healthOf(status);
  show(target,
    h('section', { key: 'health', class: `health ${health.level}` },
      h('h1', null, signOf(health.level), ' ', health.word),
      h('p', null, health.sentence, '.'),
      health.reasons.length > 0 && h('ul', null, health.reasons.map(reason => h('li', null, linked(reason)))),
      findingsOf(status, ({ severity }) => severity === 'warning').map(text => h('p', { class: 'caution' }, linked(text))),
      findingsOf(status, ({ severity }) => severity === 'note').map(text => h('p', { class: 'hint' }, linked(text))),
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

const deadMembersOf = status => status.deadMembers && h('section', { key: 'dead', 'aria-labelledby': 'dead' },
  h('h2', { id: 'dead' }, 'Members declared dead'),
  h('p', { class: 'hint' }, 'Akka.Cluster has moved their entities to other members. A restart is all that such a member needs.'),
  h('div', { class: 'scroll' }, h('table', null,
    h('thead', null, h('tr', null, h('th', null, 'Member'), h('th', null, 'When'), h('th', null, 'Why'))),
    h('tbody', null, status.deadMembers.map(dead => h('tr', null,
      h('th', { scope: 'row' }, dead.address),
      h('td', null, new Date(dead.at).toLocaleString()),
      h('td', null, dead.reason)))))));

function groupsOf(status) {
  return h('section', { key: 'groups', 'aria-labelledby': 'groups' },
    h('h2', { id: 'groups' }, 'Groups'),
    h('p', { class: 'hint' },
      'Each group replicates its shards on several nodes, one of which is the leader. Group g0 stores the shard map.'),
    status.groups.length === 0 ? h('p', { key: 'unknown' }, 'This node does not know the groups yet.')
    : h('div', { class: 'scroll' }, h('table', null,
      h('thead', null, h('tr', null, h('th', null, 'Group'), h('th', null, 'Leader'), h('th', null, 'Copies on'), h('th', { class: 'number' }, 'Shards'))),
      h('tbody', null, status.groups.map(group => h('tr', { key: group.group },
        h('th', { scope: 'row' }, `g${group.group}`),
        h('td', null, group.leaderNode ? nodeLink(group.leaderNode) : [signOf('failure'), ' none']),
        h('td', null, group.replicas.map((replica, index) => [index > 0 && ', ', copyOf(replica)]),
          group.standbys?.map(replica => [', ', nodeLink(replica.node), ' (standby)']),
          group.readOnlyReplicas?.map(replica => [', ', nodeLink(replica.node), ' (read-only)'])),
        h('td', { class: 'number' }, group.group === 0 ? unknown : shardsOf(status, group))))))));
}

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
  return h('section', { key: field, 'aria-labelledby': field },
    h('h2', { id: field }, title),
    shards.length === 0 ? h('p', { key: 'idle', class: 'hint' }, 'No shard answered a request in the last 5 seconds.') : h('table', null,
      h('thead', null, h('tr', null, h('th', null, 'Shard'), h('th', null, 'Group'), h('th', { class: 'number' }, unit))),
      h('tbody', null, Array.from({ length: shardsMax }, (_, index) => shards[index]).map(shard => h('tr', null,
        h('th', { scope: 'row' }, shard ? shardLink(shard.shard) : unknown),
        h('td', null, shard ? groupLink(shard.group) : ''),
        h('td', { class: 'number' }, shard ? words(shard.load[field]) : ''))))),
    h('p', { class: 'pages' },
      h('a', { href: `#shards?sort=${field}` }, 'All shards'),
      field === 'requestsPerSecond' && prefixesWith('read').length > 0 && h('a', { href: '#top' }, 'Busiest keys')));
}
