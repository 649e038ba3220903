/** Keys and values are bytes. Where they are text they are shown as text, and nothing is lost where they are not. */

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @param {string} text @returns {Uint8Array} */
export const bytesOf = text => new TextEncoder().encode(text);

/** @param {Uint8Array} bytes @returns {string | null} Null: they are no UTF-8. */
export function textOf(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

/** @param {Uint8Array} bytes @returns {string} base64url without padding */
export function to64(bytes) {
  let letters = '';
  for (const byte of bytes) {
    letters += String.fromCharCode(byte);
  }

  return btoa(letters).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** @param {string} text base64url @returns {Uint8Array} */
export function from64(text) {
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), letter => letter.charCodeAt(0));
}

/** The bytes of a field that JSON has under one of two names. @returns {Uint8Array} */
export const fieldOf = (row, name) => row[name + '64'] === undefined ? bytesOf(row[name] ?? '') : from64(row[name + '64']);

/**
 * On one line: signs that nobody sees and bytes that are no text are escaped as `skv keys` does.
 * @param {Uint8Array} bytes
 */
export function lineOf(bytes) {
  const text = textOf(bytes);
  return text === null
    ? Array.from(bytes, byte => byte >= 0x20 && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : escaped(byte)).join('')
    : text.replace(/\\|(?![\u200c\u200d])[\p{C}\p{Zl}\p{Zp}]/gu, sign => Array.from(bytesOf(sign), escaped).join(''));
}

const letters = { 0x09: 't', 0x0a: 'n', 0x0d: 'r', 0x5c: '\\' };
const escaped = byte => '\\' + (letters[byte] ?? `x${byte.toString(16).padStart(2, '0')}`);

/** Lines of bytes, with their offset and what of them is ASCII. @param {Uint8Array} bytes @param {number} width Bytes a line. */
export function hexOf(bytes, width) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += width) {
    const line = Array.from(bytes.subarray(at, at + width));
    const digits = line.map(byte => byte.toString(16).padStart(2, '0')).join(' ');
    const letters = line.map(byte => byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.').join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${digits.padEnd(3 * width - 1)}  ${letters}`);
  }

  return lines.join('\n');
}
