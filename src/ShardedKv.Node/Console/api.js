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
    throw new Problem({ title: 'The node does not answer', detail: 'Wait until it is back, or open the console of another node.' });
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

/** A new name for a write, under which it is done once, however often it is sent. crypto.randomUUID is missing on pages that come by plain HTTP. */
export const newIdempotencyKey = () => 'console-' + Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, '0')).join('');

/**
 * Sends a write until its outcome is known, or for half a minute.
 * @param {string} path
 * @param {RequestInit & {timeoutMs?: number}} options
 * @param {(problem: Problem) => void} [onRetry] Hears why it is sent again.
 */
export async function write(path, options, onRetry) {
  const headers = { 'Idempotency-Key': newIdempotencyKey(), ...options.headers };
  const end = Date.now() + 30_000;
  let mayBeApplied = false;
  for (;;) {
    try {
      return await ask(path, { ...options, headers });
    } catch (problem) {
      if (mayBeApplied && (problem.isDenied || problem.status === 429)) {
        problem.mayBeApplied = true;
        problem.title = 'The change may or may not have been applied';
        problem.detail = `The first attempt got no answer, and its retry was refused: ${problem.detail}`;
      }

      mayBeApplied ||= problem.status === 0 || problem.status === 504;
      if (!problem.maySendAgain || Date.now() > end) {
        throw problem;
      }

      onRetry?.(problem);
      await new Promise(resolve => setTimeout(resolve, 1000));
    }
  }
}
