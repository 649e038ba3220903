/** Requests to the node that serves this page. Addresses are relative, since an application may have the store under a path of its own. */

import { queryOf } from './route.js';

/** What the node, or the way to it, said instead of doing what was asked. */
export class Problem extends Error {
  /** @param {{title: string, detail: string, status?: number, type?: string}} document As RFC 9457 has it; without a status when no answer came. */
  constructor(document) {
    super(document.title);
    this.title = document.title;
    this.detail = document.detail;
    this.status = document.status ?? 0;
    this.type = document.type;
    this.at = document.at;
    this.revision = document.revision;
  }

  /** Nothing was changed, and the detail says what a confirmation would do. */
  get isPlan() {
    return this.type === 'urn:sharded-kv:problem:unconfirmed';
  }

  /** The store says that there is no such key. A 404 of a proxy says nothing about the key. */
  get isAbsent() {
    return this.type === 'urn:sharded-kv:problem:not-found';
  }

  /** The store has no such journal, entity, collection, projection or reminder. */
  get isNoData() {
    return this.type === 'urn:sharded-kv:problem:no-such-data';
  }

  /** Sending the same again, with its Idempotency-Key, may bring an answer. */
  get maySendAgain() {
    return [0, 429, 503, 504].includes(this.status);
  }

  get isDenied() {
    return this.status === 401 || this.status === 403;
  }
}

const noAnswer = () =>
  new Problem({ title: 'The node does not answer', detail: 'Wait until it is back, or open the console of another node.' });

/**
 * @param {string} path Below /v1/.
 * @param {RequestInit & {timeoutMs?: number}} [options]
 * @returns {Promise<Response>} A success, or 304.
 * @throws {Problem}
 */
export async function ask(path, { timeoutMs = 15_000, ...options } = {}) {
  // Another site cannot make a browser send this header, so the node demands it with the cookie.
  options.headers = { 'X-Requested-With': 'console', ...options.headers };
  let response;
  try {
    response = await fetch(`../v1/${path}`, { cache: 'no-store', redirect: 'error', signal: AbortSignal.timeout(timeoutMs), ...options });
  } catch {
    throw noAnswer();
  }

  if (response.ok || response.status === 304) {
    return response;
  }

  const document = await response.json().catch(() => ({}));
  const problem = new Problem({
    title: `The request failed with status ${response.status}`,
    detail: 'The response has no explanation. Check the log of the node.',
    ...document,
    status: response.status,
  });
  if (problem.isDenied && !path.startsWith('auth/')) {
    dispatchEvent(new Event('denied'));
  }

  throw problem;
}

/** @param {string} path @param {Record<string, unknown>} [query] @returns {Promise<any>} The JSON of a GET. */
export const read = async (path, query = {}) => (await ask(`${path}?${queryOf(query)}`.replace(/\?$/, ''))).json();

/** crypto.randomUUID is missing on pages that come by plain HTTP. */
export const newIdempotencyKey = () => 'console-' + Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, '0')).join('');

/**
 * Posts JSON until the outcome is known, for at most half a minute.
 * @param {string} path @param {object} json
 * @param {AbortSignal} gone The user has cancelled. If the write may have been applied, the page says so.
 * @param {string} [key] The Idempotency-Key, or null if a repeat changes nothing.
 */
export async function write(path, json, gone, key = newIdempotencyKey()) {
  const options = { method: 'POST', headers: key && { 'Idempotency-Key': key }, body: JSON.stringify(json) };
  const end = Date.now() + 30_000;
  for (let mayBeApplied = false; ;) {
    try {
      const signal = AbortSignal.any([gone, AbortSignal.timeout(15_000)]);
      return await (await ask(path, { ...options, signal })).json().catch(() => Promise.reject(noAnswer()));
    } catch (problem) {
      mayBeApplied ||= problem.status === 0 || problem.status === 504;
      const goesOn = problem.maySendAgain && Date.now() < end;
      if (goesOn && !gone.aborted) {
        await new Promise(resolve => setTimeout(resolve, 1000));
      }

      if (mayBeApplied && gone.aborted) {
        dispatchEvent(new Event('unsure'));
      }

      if (gone.aborted || !goesOn) {
        throw !mayBeApplied || !(problem.maySendAgain || problem.isDenied) ? problem : Object.assign(problem, {
          mayBeApplied,
          title: 'The change may or may not have been applied',
          detail: `An attempt got no answer, and the last one has failed: ${problem.detail}`,
        });
      }
    }
  }
}
