/** One shard: where it is, how large and how busy it is, and its busiest keys. */

import { may } from './caller.js';
import { askToMove } from './changes.js';
import { cluster, followShard } from './cluster.js';
import { h, show } from './dom.js';
import { whyNoChange } from './judge.js';
import { groupLink, nodeLink } from './links.js';
import { shardLoad } from './load.js';
import { movesOf } from './moves.js';
import { facts, hint, section, table } from './parts.js';
import { copiesOf, replicaColumns } from './replicas.js';
import { shardState } from './shards.js';
import { signOf } from './signs.js';
import { busiestKeys } from './top.js';
import { size, unknown } from './words.js';

/** @param {Element} target @param {URLSearchParams} query */
export function showShard(target, query) {
  const { status } = cluster;
  const shard = status.shards.find(one => String(one.shard) === query.get('shard'));
  if (!shard) {
    show(target, h('h1', null, 'No such shard'),
      h('p', null, 'This node knows no shard of that number. ', h('a', { href: '#shards' }, 'See all shards'), '.'));
    return;
  }

  followShard(shard.shard);
  const group = status.groups.find(one => one.group === shard.group);
  const copies = group ? copiesOf(group).map(replica => ({ group, replica })) : [];
  const obstacle = whyNoChange(status);
  const [level, state] = shardState(status, shard);
  show(target,
    h('h1', { key: 'title' }, `Shard s${shard.shard}`),
    h('p', { key: 'state' }, signOf(level), ` ${state}`),
    facts([
      ['Group', groupLink(shard.group)],
      ['Leader', group?.leaderNode ? nodeLink(group.leaderNode) : [signOf('failure'), ' none']],
      ['Size', size(shard.bytes)],
      ['Keys', shard.keys?.toLocaleString('en') ?? unknown],
      ['Hashes', `${shard.first} to ${shard.end}`],
    ]),
    may('operate') && h('p', { key: 'move' },
      h('button', { type: 'button', disabled: obstacle !== null, onclick: () => askToMove(shard.shard) }, 'Move…'),
      obstacle && h('span', { class: 'hint' }, ` ${obstacle}`)),
    movesOf(status, shard.shard),
    shardLoad(shard.shard),
    section('copies', 'Copies', copies.length === 0 ? hint('This node does not know the group yet.')
      : table(copies, ({ replica }) => replica.replica,
        [['Node', ({ replica }) => nodeLink(replica.node)], ...replicaColumns])),
    section('busiest', 'Busiest keys', busiestKeys('', shard.shard)));
}
