/** Shards on their way between groups, and how far they are. */

import { h } from './dom.js';
import { movingIn } from './judge.js';
import { shardLink } from './links.js';
import { section, table } from './parts.js';

/** @param {number} [only] The one shard that matters. @returns {Node | null} Null: nothing moves. */
export function movesOf(status, only) {
  const moving = new Set([...movingIn(status)].filter(shard => only === undefined || shard === only));
  const shards = status.shards.filter(shard => moving.has(shard.shard));
  const fromOf = ({ shard, copy }) => copy?.from ?? status.groups.find(group => group.frozen.includes(shard))?.group;
  return moving.size === 0 ? null : section('moves', 'Moving shards',
    table(shards.slice(0, 50), shard => shard.shard, [
      ['Shard', shard => shardLink(shard.shard)],
      ['From', shard => fromOf(shard) && `g${fromOf(shard)}`],
      ['To', shard => `g${shard.copy?.to ?? shard.group}`],
      ['Progress', progressOf],
    ]),
    shards.length > 50 && h('a', { href: '#shards' }, `All ${shards.length} are in the list of shards`));
}

/** The whole size is known about half a minute late, so the bar ends a little before the end until the shard has arrived. */
function progressOf(shard) {
  if (!shard.copy) {
    return shard.state === 'Serving' ? 'Moved; removing the old copy' : 'Handing off';
  }

  const { bytes, totalBytes, isClose, progress } = shard.copy;
  const share = totalBytes ? Math.min(.98, bytes / totalBytes) : null;
  return [
    h('progress', { max: 1, value: isClose ? .98 : share, 'aria-label': `s${shard.shard}` }),
    isClose ? ' Nearly there' : ` Copied ${progress}`,
  ];
}
