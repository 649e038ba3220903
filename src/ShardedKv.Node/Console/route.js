/** Where the page is: the hash has the view and what it shows, so that each place has a link. */

/** @returns {{view: string, query: URLSearchParams}} */
export function here() {
  const [view, query] = location.hash.slice(1).split(/\?(.*)/s);
  return { view: view || 'overview', query: new URLSearchParams(query ?? '') };
}

/** @param {string} hash */
export const goTo = hash => void (location.hash = hash);
