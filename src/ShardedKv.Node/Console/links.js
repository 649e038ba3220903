/** Links to the pages of nodes, shards, groups and keys. A user who may not open a page gets plain text. */

import { bytesOf, lineOf, to64 } from './bytes.js';
import { may } from './caller.js';
import { cluster } from './cluster.js';
import { h } from './dom.js';
import { hashOf } from './route.js';
import { visibleName } from './visible.js';
import { unknown } from './words.js';

const toStatus = (view, query, words) => may('monitor') ? h('a', { href: hashOf(view, query) }, words) : words;

/** @param {string} name */
export const nodeLink = name => toStatus('node', { name }, name);

/** @param {number} shard */
export const shardLink = shard => toStatus('shard', { shard }, `s${shard}`);

/** The meta group has no shards to list. @param {number} group */
export const groupLink = group => group === 0 ? 'g0' : toStatus('shards', { group }, `g${group}`);

/** A key that is plain text has a readable link. @param {Uint8Array} key */
export function keyQuery(key) {
  const name = lineOf(key);
  return to64(bytesOf(name)) === to64(key) ? { key: name } : { key64: to64(key) };
}

/** @param {Uint8Array} key */
export const keyLink = key => h('a', { href: hashOf('keys', keyQuery(key)) }, visibleName(key));

/** A sentence about the cluster, with a link for each node and shard that it names. @param {string} sentence */
export function linked(sentence) {
  const { nodes = [], shards = [] } = cluster.status ?? {};
  return sentence.split(/(`[^`]+`|\w(?:[\w.-]*\w)?)/).filter(Boolean).map(word =>
    /^`.+`$/.test(word) ? h('code', null, word.slice(1, -1))
    : nodes.some(node => node.name === word) ? nodeLink(word)
    : /^s\d+$/.test(word) && shards[Number(word.slice(1))] ? shardLink(Number(word.slice(1)))
    : word);
}

const pages = { projection: 'Jobs', reminders: 'Jobs', index: 'Data', repair: 'Data', backups: 'Backups' };

/** A finding of health, with a link to the page that has its remedy. */
export function findingLine({ code, text }) {
  const page = pages[code.split('-')[0]];
  return [linked(text), page && [' ', h('a', { href: `#${page.toLowerCase()}` }, `Open ${page}`)]];
}

/** Under the path that this page has here. @returns {Node | string} */
export const consoleOf = node =>
  node.httpAddress ? h('a', { href: `${urlOf(node.httpAddress)}/console/` }, node.httpAddress) : unknown;

// A node's address is host:port, or a URL with the path prefix of its application.
const urlOf = address => /^https?:\/\//.test(address) ? address.replace(/\/$/, '') : `http://${address}`;
