/** What keys begin with, up to the next slash or colon: a way into a store that nobody knows by heart. */

import { ask } from './api.js';
import { bytesOf, fieldOf, textOf, to64 } from './bytes.js';

const prefixesMax = 30;
const answersMax = 40;

/**
 * Looks at few of the keys behind each prefix, and then behind all of them.
 * @param {string} prefix That all have.
 * @returns {Promise<string[]>} In order; the first ones when there are many.
 */
export async function prefixesBelow(prefix) {
  const found = [];
  const base = bytesOf(prefix);
  let from = base;
  for (let answers = 0; answers < answersMax && found.length < prefixesMax; answers++) {
    const query = new URLSearchParams({ content: 'keys', limit: 50, read: 'eventual', prefix64: to64(base), from64: to64(from) });
    const { rows } = await (await ask(`kv?${query}`)).json();
    if (rows.length === 0) {
      break;
    }

    from = null;
    for (const key of rows.map(row => fieldOf(row, 'key'))) {
      const end = key.findIndex((byte, at) => at >= base.length && (byte === 0x2f || byte === 0x3a)) + 1;
      const name = end > 0 ? textOf(key.subarray(0, end)) : null;
      if (name !== null) {
        found.push(name);
        // The sign behind a slash or a colon is the first that no key with this prefix has there.
        from = key.slice(0, end);
        from[end - 1]++;
        break;
      }
    }

    // The next key in the order of bytes is the last one with a zero behind it.
    from ??= Uint8Array.of(...fieldOf(rows.at(-1), 'key'), 0);
  }

  return found;
}
