/** Where the page is: the hash has the view and what it shows, so that each place has a link. */

/** @returns {{view: string, query: URLSearchParams}} */
export function here() {
  const [view, query] = location.hash.slice(1).split(/\?(.*)/s);
  return { view: view || 'overview', query: new URLSearchParams(query ?? '') };
}

/** @param {string} hash */
export const goTo = hash => void (location.hash = hash);

/**
 * A node takes a plus sign for itself, so a space is written as %20.
 * @param {Record<string, unknown>} values Those that are null or empty are left out.
 */
export const queryOf = values =>
  String(new URLSearchParams(Object.entries(values).filter(([, value]) => value != null && value !== '')))
    .replaceAll('+', '%20');

/** @param {string} view @param {Record<string, unknown>} [values] */
export const hashOf = (view, values = {}) => `#${view}?${queryOf(values)}`.replace(/\?$/, '');

/** Draws the view again, because something that it shows has changed. */
export const redraw = () => void dispatchEvent(new Event('redraw'));
