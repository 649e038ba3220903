/** The first view: is all well, how busy is it, who does what. */

import { chart } from './chart.js';
import { cluster } from './cluster.js';
import { h, show } from './dom.js';
import { healthOf, warningsOf } from './judge.js';
import { movesOf } from './moves.js';
import { signOf } from './signs.js';
import { counted, duration, figure, unknown } from './words.js';

const shardsMax = 5;

/** @param {Element} target */
export function showOverview(target) {
  const { status } = cluster;
  const health = healthOf(status);
  show(target,
    h('section', { key: 'health', class: `health ${health.level}` },
      h('h1', null, signOf(health.level), ' ', health.word),
      h('p', null, health.sentence, '.'),
      health.reasons.length > 0 && h('ul', null, health.reasons.map(reason => h('li', null, reason))),
      warningsOf(status).map(warning => h('p', { class: 'caution' }, warning))),
    loadOf(status.load),
    movesOf(status),
    nodesOf(status),
    deadMembersOf(status),
    groupsOf(status),
    h('div', { key: 'shards', class: 'beside' },
      rankOf(status, 'Busiest shards', 'Requests/s', 'requestsPerSecond', figure),
      rankOf(status, 'Slowest shards', 'Latency, mean', 'meanMs', duration)));
}

function loadOf(load) {
  const figures = [
    ['Requests', 'requestsPerSecond', figure, ' /s'],
    ['Writes', 'writesPerSecond', figure, ' /s'],
    ['Failures', 'failuresPerSecond', figure, ' /s'],
    ['Latency, median', 'p50Ms', duration, ''],
    ['Latency, p99', 'p99Ms', duration, ''],
  ];
  return h('section', { key: 'load', 'aria-label': 'Load over the last 5 seconds' }, h('dl', { class: 'figures' },
    figures.map(([name, field, words, unit]) => h('div', null,
      h('dt', null, name),
      h('dd', null, words(load?.[field]), load?.[field] == null ? '' : unit),
      chart(cluster.history.map(then => then?.[field]))))));
}

function nodesOf(status) {
  return h('section', { key: 'nodes', 'aria-labelledby': 'nodes' },
    h('h2', { id: 'nodes' }, 'Nodes'),
    h('div', { class: 'scroll' }, h('table', null,
      h('thead', null, h('tr', null,
        h('th', null, 'Node'), h('th', null, 'State'), h('th', { class: 'number' }, 'Requests/s'), h('th', { class: 'number' }, 'Latency, p99'),
        h('th', { class: 'wide' }, 'Leads'), h('th', { class: 'wide' }, 'Console'))),
      h('tbody', null, status.nodes.map(node => h('tr', { key: node.name },
        h('th', { scope: 'row' }, node.name),
        h('td', null, stateOf(node)),
        h('td', { class: 'number' }, figure(node.load?.requestsPerSecond)),
        h('td', { class: 'number' }, duration(node.load?.p99Ms)),
        h('td', { class: 'wide' }, status.groups.filter(group => group.leaderNode === node.name).map(group => `g${group.group}`).join(', ') || unknown),
        h('td', { class: 'wide' }, node.self ? 'this page' : consoleOf(node))))))));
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

const stateOf = node => node.isDrained ? [signOf('ok'), ' drained, can be stopped']
  : !node.reachable ? [signOf('failure'), ' no answer']
  : node.isDraining ? [signOf('busy'), ` draining, ${counted(node.replicas, 'copy', 'copies')} left`]
  : node.isDiskFull ? [signOf('warning'), ' disk full']
  : node.fault || node.detour || node.certificateWarning || node.securityWarning ? [signOf('warning'), ' see above']
  : [signOf('ok'), ' answers'];

/** Under the path that this page has here. @returns {Node | string} */
export const consoleOf = node => node.httpAddress ? h('a', { href: `${urlOf(node.httpAddress)}/console/` }, node.httpAddress) : unknown;

// A node's address is host:port, or a URL with the path prefix of its application.
const urlOf = address => /^https?:\/\//.test(address) ? address.replace(/\/$/, '') : `http://${address}`;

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
        h('td', null, group.leaderNode ?? [signOf('failure'), ' none']),
        h('td', null, group.replicas.map((replica, index) => [index > 0 && ', ', copyOf(replica)])),
        h('td', { class: 'number' }, group.group === 0 ? unknown : shardsOf(status, group))))))));
}

const copyOf = replica => replica.isLeaving ? `${replica.node} (leaving)`
  : replica.role === 'learner' ? `${replica.node} (catching up)`
  : replica.role === 'stopped' || replica.role === null ? [replica.node, ' ', signOf('failure'), replica.role ? ' stopped' : ' away']
  : replica.node;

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
        h('th', { scope: 'row' }, shard ? `s${shard.shard}` : unknown),
        h('td', null, shard ? `g${shard.group}` : ''),
        h('td', { class: 'number' }, shard ? words(shard.load[field]) : ''))))),
    h('p', null, h('a', { href: `#shards?sort=${field}` }, 'All shards')));
}
