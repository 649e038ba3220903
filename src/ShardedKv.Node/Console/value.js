/** The value of a key: as text, as JSON or as bytes. */

import { hexOf, textOf } from './bytes.js';

/** More than this is shown in part, and not edited here. */
export const shownMax = 64 * 1024;

/** @typedef {'text' | 'json' | 'bytes'} Form */

/** @param {string | null} text @returns {string | null} Null: it is no JSON object or list, and better seen as it is. */
export function formattedJson(text) {
  if (!/^\s*[[{]/.test(text ?? '')) {
    return null;
  }

  try {
    // A number that JavaScript cannot hold would be shown as another one.
    const formatted = JSON.stringify(JSON.parse(text), null, 2);
    return numbersOf(formatted) === numbersOf(text) ? formatted : null;
  } catch {
    return null;
  }
}

const numbersOf = json => json.replaceAll(/"(?:[^"\\]|\\.)*"/g, '').match(/-?\d[\d.eE+-]*/g)?.join() ?? '';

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
