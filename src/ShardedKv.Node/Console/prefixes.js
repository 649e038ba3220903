/** What keys begin with, up to the next slash or colon, and how many keys and bytes each such prefix has. */

import { read } from './api.js';
import { bytesOf, fieldOf, textOf, to64 } from './bytes.js';

/** For each time that the user asks for more. */
const addedMax = 30;
const answersMax = 20;
const answerRows = 500;
/** The rest of a prefix with so many keys is skipped, so that one large prefix does not hide the others. */
const countedMax = 1000;
/** A level takes no more prefixes than this. */
export const foldersMax = 600;

const noKeys = () => ({ keys: 0, bytes: 0, expiring: 0 });

/**
 * The prefixes directly below one. `own` counts the keys that have no further prefix, `cursor` says where to go on
 * and is null at the end, and `current` is the prefix in which that place may lie.
 * @param {string} prefix
 */
export const levelOf = prefix =>
  ({ prefix, folders: [], own: noKeys(), cursor: {}, current: null, isBusy: false, problem: null });

/** Reads a limited number of further keys. @param {ReturnType<typeof levelOf>} level */
export async function extend(level) {
  const base = bytesOf(level.prefix);
  const wanted = Math.min(foldersMax, level.folders.length + addedMax);
  for (let answers = 0; answers < answersMax && level.cursor; answers++) {
    const { keys, next64 } = await read('key-sizes', { prefix64: to64(base), limit: answerRows, ...level.cursor });
    for (const row of keys) {
      const key = fieldOf(row, 'key');
      const name = folderName(key, base.length);
      if (name !== (level.current?.name ?? null)) {
        level.current = null;
        if (name !== null && level.folders.length === wanted) {
          level.cursor = { from64: to64(key) };
          return;
        }

        level.current = name === null ? null : { name, ...noKeys(), isSkipped: false, isOpen: false, level: null };
        level.folders.push(...level.current ? [level.current] : []);
      }

      add(level.current ?? level.own, { keys: 1, bytes: row.bytes, expiring: row.expiresAfterMs ? 1 : 0 });
    }

    moveOn(level, next64);
  }
}

function folderName(key, start) {
  const end = key.findIndex((byte, at) => at >= start && (byte === 0x2f || byte === 0x3a)) + 1;
  return end > 0 ? textOf(key.subarray(0, end)) : null;
}

function moveOn(level, next64) {
  if (!next64) {
    level.cursor = level.current = null;
  } else if (level.current?.keys >= countedMax) {
    // The sign behind a slash or a colon is the first that no key with this prefix has there.
    const end = bytesOf(level.current.name);
    end[end.length - 1]++;
    level.current.isSkipped = true;
    [level.cursor, level.current] = [{ from64: to64(end) }, null];
  } else {
    level.cursor = { after64: next64 };
  }
}

function add(sum, part) {
  sum.keys += part.keys;
  sum.bytes += part.bytes;
  sum.expiring += part.expiring;
  sum.isPartial ||= part.isPartial;
  return sum;
}

/** @returns {{keys: number, bytes: number, expiring: number, isPartial: boolean}} */
export const sumOfLevel = level => level.folders.map(folder => sumOfFolder(level, folder))
  .reduce(add, { ...level.own, isPartial: level.cursor !== null });

/** Opening a prefix reads more of its keys, and the better of the two counts is used. */
export function sumOfFolder(level, folder) {
  const { keys, bytes, expiring } = folder;
  const counted = { keys, bytes, expiring, isPartial: folder.isSkipped || level.current === folder };
  const below = folder.level && sumOfLevel(folder.level);
  return below && (!below.isPartial || (counted.isPartial && below.keys > keys)) ? below : counted;
}
