/** Users' text, with a mark in place of each character that cannot be seen or that reorders the others. */

import { bytesOf, lineOf, textOf } from './bytes.js';
import { h } from './dom.js';
import { size } from './words.js';

/** A longer name is shown by its beginning and its end. */
const nameLettersMax = 120;
/** Further marks are plain text, because tens of thousands of elements make the page slow. */
const marksMax = 2000;

const unseen = String.raw`(?![ \n\t])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]`;

// Emoji and some scripts need joiners and variation selectors, and there they have a visible effect.
const joining = String.raw`[\p{Extended_Pictographic}\p{Emoji_Modifier}\p{scx=Arab}\p{scx=Deva}\p{scx=Beng}`
  + String.raw`\p{scx=Mlym}\p{scx=Sinh}]`;
const needed = String.raw`(?<=${joining}\ufe0f?)[\u200c\u200d](?=${joining})|(?<=\p{Extended_Pictographic})\ufe0f`;
const hidden = `(?!${needed})${unseen}`;

const inLine = new RegExp(String.raw`${hidden}|[\n\t]|^ +| {2,}| $`, 'gu');
const inBlock = new RegExp(String.raw`${hidden}|(?<![ \t])[ \t]+(?=\r?\n|$)|\n$`, 'gu');
const anyHidden = new RegExp(String.raw`(?!\r)${hidden}`, 'u');

const signs = { ' ': '␣', '\n': '\\n', '\r': '\\r', '\t': '\\t' };
const signOf = letter => signs[letter] ?? `‹U+${letter.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')}›`;

function marked(text, pattern) {
  let [at, marks] = [0, 0];
  const parts = [];
  for (const { 0: found, index } of text.matchAll(pattern)) {
    const words = Array.from(found, signOf).join('');
    if (marks++ < marksMax) {
      parts.push(text.slice(at, index), h('span', { class: 'mark' }, words));
    } else {
      parts.push((marks > marksMax + 1 ? parts.pop() : '') + text.slice(at, index) + words);
    }

    at = index + found.length;
  }

  return [...parts, text.slice(at)].filter(part => part !== '');
}

/** @param {string} text */
export const hasHidden = text => anyHidden.test(text);

/** For a `pre` element, where line breaks and indentation show by themselves. @param {string} text */
export const visibleBlock = text => marked(text, inBlock);

/** On one line. Right-to-left letters in it do not reorder what stands beside it. @param {string} text */
export const visibleLine = text => h('span', { class: 'line' }, marked(text, inLine));

/** @param {Uint8Array} bytes @returns {string} With escapes if the bytes are not UTF-8. */
export const wordsOf = bytes => textOf(bytes) ?? lineOf(bytes);

const lettersOf = name => Array.from(typeof name === 'string' ? name : wordsOf(name));

/** @param {Uint8Array | string} name */
export const isLong = name => lettersOf(name).length > nameLettersMax;

/** A key, a prefix, a lock's name or a label. @param {Uint8Array | string} name */
export function visibleName(name) {
  const letters = lettersOf(name);
  if (letters.length <= nameLettersMax) {
    return visibleLine(letters.join(''));
  }

  const { length } = typeof name === 'string' ? bytesOf(name) : name;
  return [
    visibleLine(letters.slice(0, nameLettersMax / 2).join('')),
    h('span', { class: 'mark' }, `… ${size(length)} in all …`),
    visibleLine(letters.slice(-nameLettersMax / 4).join('')),
  ];
}
