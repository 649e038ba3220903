/** Elements, made from text and never from HTML: what the store holds cannot become a part of the page. */

const svgNames = new Set(['svg', 'polyline', 'line', 'path']);
const events = ['onclick', 'onsubmit', 'oninput', 'onchange'];

/**
 * @param {string} name
 * @param {Record<string, unknown>} [attributes] Those that are null or false are left out; functions are listeners, by names such as onclick. `key` tells rows apart that change places.
 * @param {...(Node | string | number | null | undefined | false | Array)} children
 * @returns {HTMLElement & SVGElement}
 */
export function h(name, attributes, ...children) {
  const element = svgNames.has(name) ? document.createElementNS('http://www.w3.org/2000/svg', name) : document.createElement(name);
  for (const [attribute, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') {
      element[attribute] = value;
    } else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(attribute === 'key' ? 'data-key' : attribute, value === true ? '' : String(value));
    }
  }

  element.append(...nodes(children));
  return element;
}

/**
 * Makes the content of an element equal to these nodes, and keeps what is there where it can: what has the focus, is scrolled or selected stays so while figures change.
 * @param {Element} parent
 * @param {...unknown} children
 */
export function show(parent, ...children) {
  let at = parent.firstChild;
  for (const fresh of nodes(children)) {
    let kept = at;
    while (kept && !isSame(kept, fresh)) {
      kept = kept.nextSibling;
    }

    if (!kept) {
      parent.insertBefore(fresh, at);
    } else if (kept === at) {
      adopt(kept, fresh);
      at = at.nextSibling;
    } else {
      parent.insertBefore(kept, at);
      adopt(kept, fresh);
    }
  }

  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

function nodes(children) {
  return children.flat(Infinity)
    .filter(child => child !== null && child !== undefined && child !== false)
    .map(child => child instanceof Node ? child : document.createTextNode(String(child)));
}

function isSame(old, fresh) {
  return old.nodeName === fresh.nodeName && old.dataset?.key === fresh.dataset?.key;
}

function adopt(old, fresh) {
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) {
      old.data = fresh.data;
    }

    return;
  }

  for (const { name } of [...old.attributes]) {
    // The user decides whether a details element is open.
    if (!fresh.hasAttribute(name) && name !== 'open') {
      old.removeAttribute(name);
    }
  }

  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) {
      old.setAttribute(name, value);
    }
  }

  for (const event of events) {
    old[event] = fresh[event];
  }

  // What is inside belongs to another module, which draws it by itself.
  if (!('own' in old.dataset)) {
    show(old, ...fresh.childNodes);
  }
}
