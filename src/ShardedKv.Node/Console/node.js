/** One node: its figures, its load, its copies of groups, and the settings that it runs with. */

import { read } from './api.js';
import { cluster } from './cluster.js';
import { h, show } from './dom.js';
import { consoleOf, groupLink } from './links.js';
import { nodeLoad } from './load.js';
import { lagOf, nodeState, remarksOn, uptimeOf } from './nodes.js';
import { facts, hint, section, table } from './parts.js';
import { drawRemote, remote } from './remote.js';
import { copiesOf, replicaColumns } from './replicas.js';
import { redraw } from './route.js';
import { visibleLine } from './visible.js';
import { size, unknown } from './words.js';

const settingsMs = 15_000;

let showsDefaults = false;

/** @param {Element} target @param {URLSearchParams} query */
export function showNode(target, query) {
  const { status } = cluster;
  const node = status.nodes.find(one => one.name === query.get('name'));
  if (!node) {
    show(target, h('h1', null, 'No such node'),
      h('p', null, 'This node knows no node of that name. ', h('a', { href: '#overview' }, 'See all nodes'), '.'));
    return;
  }

  const disk = node.diskFreeBytes == null ? unknown : `${size(node.diskFreeBytes)} of ${size(node.diskBytes)}`;
  show(target,
    h('h1', { key: 'title' }, `Node ${node.name}`),
    h('p', { key: 'state' }, nodeState(node), node.self && ', and serves this page'),
    remarksOn(node).map(remark => h('p', { class: 'caution' }, remark)),
    facts([
      ['Version', node.version ?? unknown],
      ['Zone', node.zone ?? unknown],
      ['Uptime', uptimeOf(node)],
      ['Free disk', disk],
      ['Memory', size(node.memoryBytes)],
      ['Lag', lagOf(status, node)],
      ['Console', consoleOf(node)],
      ['Remoting address', node.remotingAddress ?? unknown],
    ]),
    nodeLoad(node.name),
    hint('These are the requests that clients sent to this node, whichever node has their keys.'),
    section('copies', 'Copies of groups', copiesOn(status, node)),
    section('settings', 'Settings in force',
      node.reachable ? settingsOf(node) : hint('The settings are unknown while the node does not answer.')));
}

function copiesOn(status, node) {
  const rows = status.groups.flatMap(group =>
    copiesOf(group).filter(replica => replica.node === node.name).map(replica => ({ group, replica })));
  const shardsOf = ({ group }) => status.shards.filter(shard => shard.group === group.group).length;
  return rows.length === 0 ? hint('No copy is known on this node.')
    : table(rows, ({ group, replica }) => `${group.group} ${replica.replica}`, [
      ['Group', ({ group }) => groupLink(group.group)],
      ...replicaColumns,
      ['Shards', row => row.group.group === 0 ? unknown : shardsOf(row), 'number'],
    ]);
}

function settingsOf({ name }) {
  const answer = remote('settings', name, () => read('settings', { node: name }), settingsMs);
  const onchange = event => {
    showsDefaults = event.target.checked;
    redraw();
  };
  return drawRemote(answer, 'The settings', ({ settings }) => [
    h('p', null, h('label', null,
      h('input', { type: 'checkbox', checked: showsDefaults, onchange }), ' Also show the defaults')),
    table(settings.filter(one => showsDefaults || !one.isDefault || one.ignoredValue != null), one => one.name, [
      ['Setting under sharded-kv', one => one.name.replace(/^sharded-kv\./, ''), 'setting'],
      ['Value', valueOf, 'setting'],
    ]),
  ]);
}

const valueOf = ({ value, isDefault, ignoredValue }) => [
  visibleLine(value),
  isDefault && h('span', { class: 'hint' }, ' (default)'),
  ignoredValue != null && h('div', { class: 'hint' },
    'The node\'s own value ', visibleLine(ignoredValue), ' has no effect: the cluster was created with this one.'),
];
