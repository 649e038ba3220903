/** Shards on their way between groups, and how far they are. */

import { h } from './dom.js';
import { movingIn } from './judge.js';
import { shardLink } from './links.js';

/** @param {number} [only] The one shard that matters. @returns {Node | null} Null: nothing moves. */
export function movesOf(status, only) {
  const moving = new Set([...movingIn(status)].filter(shard => only === undefined || shard === only));
  return moving.size === 0 ? null : h('section', { key: 'moves', 'aria-labelledby': 'moves' },
    h('h2', { id: 'moves' }, 'Moving shards'),
    h('div', { class: 'scroll' }, h('table', null,
      h('thead', null, h('tr', null,
        h('th', null, 'Shard'), h('th', null, 'From'), h('th', null, 'To'), h('th', null, 'Progress'))),
      h('tbody', null, status.shards.filter(shard => moving.has(shard.shard)).slice(0, 50).map(shard => {
        const from = shard.copy?.from ?? status.groups.find(group => group.frozen.includes(shard.shard))?.group;
        return h('tr', { key: shard.shard },
          h('th', { scope: 'row' }, shardLink(shard.shard)),
          h('td', null, from === undefined ? '' : `g${from}`),
          h('td', null, `g${shard.copy?.to ?? shard.group}`),
          h('td', null, progressOf(shard)));
      })))));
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
