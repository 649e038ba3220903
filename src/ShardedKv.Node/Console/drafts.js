/** Edits that are not saved yet. They outlive a visit to another key or view, but not the page. */

import { caller } from './caller.js';

/** @type {Map<string, {user: string | undefined, edit: object}>} By the key in base64url, or by a value's place. */
const drafts = new Map();

/** @param {string} key64 @param {object} edit */
export const keepDraft = (key64, edit) => void drafts.set(key64, { user: caller.user, edit });

/** @param {string} key64 */
export const dropDraft = key64 => void drafts.delete(key64);

/** @param {string} key64 */
export const draftOf = key64 => drafts.get(key64)?.edit ?? null;

// The page reloads itself when another user signs in, and that user must not be able to stop it.
addEventListener('beforeunload', event => {
  if ([...drafts.values()].some(draft => draft.user === caller.user)) {
    event.preventDefault();
  }
});
