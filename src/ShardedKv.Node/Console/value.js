/** The value of a key: as text, as JSON or as bytes. */

import { hexOf, textOf } from './bytes.js';

/** More than this is shown in part, and not edited here. */
export const shownMax = 64 * 1024;

/** @typedef {'text' | 'json' | 'bytes'} Form */

/** JSON that is nested deeper is shown as text, because its indentation would be larger than the value. */
const depthMax = 32;

const tokens = /"(?:[^"\\]|\\.)*"|\[\s*\]|\{\s*\}|[[\]{},:]|[^\s[\]{},:"]+/g;

/**
 * Only white space changes. Parsing and printing would drop repeated members, reorder others and round numbers.
 * @param {string | null} text
 * @returns {string | null} Null: it is no JSON object or list, and better seen as it is.
 */
export function formattedJson(text) {
  if (!/^\s*[[{]/.test(text ?? '') || !isJson(text)) {
    return null;
  }

  let [formatted, depth] = ['', 0];
  const newLine = () => '\n' + '  '.repeat(depth);
  for (const [token] of text.matchAll(tokens)) {
    const [opens, closes] = [token === '{' || token === '[', token === '}' || token === ']'];
    depth += opens ? 1 : closes ? -1 : 0;
    if (depth > depthMax) {
      return null;
    }

    formatted += opens || token === ',' ? token + newLine()
      : closes ? newLine() + token
      : token === ':' ? ': '
      : token.startsWith('"') ? token : token.replace(/\s+/, '');
  }

  return formatted;
}

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * @param {Uint8Array} bytes Of the value, or of its beginning.
 * @param {boolean} isWhole
 * @returns {{forms: Partial<Record<Form, string>>, best: Form}}
 */
export function formsOf(bytes, isWhole) {
  // A cut may go through a sign of up to four bytes.
  const text = [0, 1, 2, 3].slice(0, isWhole ? 1 : 4).map(less => textOf(bytes.subarray(0, bytes.length - less))).find(text => text !== null) ?? null;
  const json = isWhole ? formattedJson(text) : null;
  return {
    forms: { ...text !== null && { text }, ...json !== null && { json }, bytes: hexOf(bytes, innerWidth < 700 ? 8 : 16) },
    best: json !== null ? 'json' : text !== null && !hasControls(text) ? 'text' : 'bytes',
  };
}

const hasControls = text => /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text);

/**
 * A text field has line feeds alone, so a text that has other line ends gets them back when it is saved.
 * @param {string | undefined} text
 * @returns {{text: string, back: (edited: string) => string} | null} Null: a text field would change it.
 */
export function editable(text) {
  if (text === undefined || hasControls(text)) {
    return null;
  }

  const lines = text.replaceAll('\r\n', '\n');
  return !text.includes('\r') ? { text, back: edited => edited }
    : lines.includes('\r') || lines.split('\n').length !== text.split('\r\n').length ? null
    : { text: lines, back: edited => edited.replaceAll('\n', '\r\n') };
}
