/** Who uses the page, and what they may do. The node enforces the rights; the page only hides what would be refused. */

import { ask } from './api.js';
import { bytesOf, fieldOf, textOf } from './bytes.js';

/** As `GET /v1/auth/me` has it. Until the node says otherwise, everything is offered. */
export let caller = {
  loginRequired: false,
  permissions: ['monitor', 'operate', 'backup'],
  grants: [{ prefix: '', rights: ['read', 'write', 'lock'] }],
};

export let mustSignIn = false;

/** A user whose session has ended stays the caller, so that unsaved work survives the next sign-in. */
export async function loadCaller() {
  const answer = await ask('auth/me', { timeoutMs: 3000 }).then(response => response.json()).catch(() => null);
  if (answer?.grants) {
    mustSignIn = answer.loginRequired && !answer.user;
    caller = mustSignIn ? caller : answer;
  }
}

/** @param {'monitor' | 'operate' | 'backup'} permission */
export const may = permission => caller.permissions.includes(permission);

/** @param {'read' | 'write' | 'lock'} right @returns {Uint8Array[]} */
export const prefixesWith = right => caller.grants
  .filter(grant => grant.rights.includes(right) && !(grant.journal ?? grant.collection ?? grant.queue))
  .map(grant => fieldOf(grant, 'prefix'));

/** @typedef {'journal' | 'collection' | 'queue'} Kind */

/** The names on which the user has a grant of their own. @param {'read' | 'write'} right @param {Kind} kind */
export const namesWith = (right, kind) =>
  caller.grants.filter(grant => grant.rights.includes(right) && grant[kind]).map(grant => grant[kind]);

/** @param {'read' | 'write'} right @param {Kind} kind @param {string} [name] Without it, any of the kind will do. */
export const mayUse = (right, kind, name) =>
  hasRight(right, new Uint8Array()) || namesWith(right, kind).some(one => one === (name ?? one));

/** The journal of a page whose address names none. */
export const usualJournal = () => mayUse('read', 'journal', 'default') ? 'default' : namesWith('read', 'journal')[0];

/** @param {'read' | 'write'} right @param {Uint8Array} key A key, or a prefix. */
export const hasRight = (right, key) =>
  prefixesWith(right).some(prefix => prefix.every((byte, at) => byte === key[at]));

/** @param {string} prefix */
export const mayList = prefix => hasRight('read', bytesOf(prefix));

/** @returns {string[]} The prefixes to begin with; none for a user who may read all keys. */
export const ownPrefixes = () =>
  mayList('') ? [] : [...new Set(prefixesWith('read').map(textOf).filter(Boolean))].sort();
