/** The tree of prefixes: a way into a store that nobody knows by heart. */

import { mayList } from './caller.js';
import { h } from './dom.js';
import { extend, foldersMax, levelOf, sumOfFolder, sumOfLevel } from './prefixes.js';
import { hashOf, redraw } from './route.js';
import { visibleName } from './visible.js';
import { size } from './words.js';

/** Deeper levels are not indented any further. */
const indentsMax = 6;
const crumbsMax = 6;

/** @param {string} prefix @returns {ReturnType<typeof levelOf>} It is still being read. */
export function plantTree(prefix) {
  const level = levelOf(prefix);
  grow(level);
  return level;
}

async function grow(level) {
  if (!level.isBusy) {
    [level.isBusy, level.problem] = [true, null];
    queueMicrotask(redraw);
    await extend(level).catch(problem => { level.problem = problem; });
    level.isBusy = false;
    redraw();
  }
}

const link = (prefix, words) => h('a', { href: hashOf('keys', { prefix }) }, words);
const lastPartOf = prefix => prefix.match(/[^/:]*[/:]?$/)[0];
const indent = depth => Array.from({ length: Math.min(depth, indentsMax) }, () => h('span', { class: 'indent' }));

/** Links to the prefixes above one. @param {string} prefix */
export function crumbsOf(prefix) {
  const above = Array.from(prefix.slice(0, -1).matchAll(/[/:]/g), ({ index }) => prefix.slice(0, index + 1));
  const links = ['', ...above.slice(-crumbsMax)].filter(mayList)
    .map(one => h('li', null, link(one, one ? visibleName(lastPartOf(one)) : 'All keys')));
  return prefix !== '' && links.length > 0
    && h('ul', { key: 'crumbs', class: 'prefixes crumbs', 'aria-label': 'Prefixes above' },
      links, h('li', null, visibleName(lastPartOf(prefix))));
}

/** @param {ReturnType<typeof levelOf>} root */
export function treeOf(root) {
  const total = sumOfLevel(root);
  const titles = ['Keys', 'Size', 'Expiring'].map(title => h('th', { class: 'number' }, title));
  return h('section', { key: 'tree', class: 'tree', 'aria-label': 'Key tree' }, h('table', null,
    h('thead', null, h('tr', null, h('th', null, 'Prefix'), titles)),
    h('tbody', null,
      (total.keys > 0 || !total.isPartial)
        && h('tr', { key: 'total', class: 'total' }, h('th', { scope: 'row' }, 'Total'), cellsOf(total)),
      rowsOf(root, 0))));
}

function cellsOf({ keys, bytes, expiring, isPartial }) {
  const least = () => isPartial && h('span', { class: 'least' }, 'at least ');
  return [keys.toLocaleString('en'), size(bytes), expiring.toLocaleString('en')]
    .map(words => h('td', { class: 'number' }, least(), words));
}

function rowsOf(level, depth) {
  return [
    level.folders.map(folder => [
      h('tr', { key: `prefix ${folder.name}` },
        h('th', { scope: 'row' }, h('div', null,
          indent(depth), toggleOf(folder), link(folder.name, visibleName(lastPartOf(folder.name))))),
        cellsOf(sumOfFolder(level, folder))),
      folder.isOpen && rowsOf(folder.level, depth + 1),
    ]),
    endOf(level, depth),
  ];
}

function toggleOf(folder) {
  const onclick = () => {
    folder.isOpen = !folder.isOpen;
    folder.level ??= plantTree(folder.name);
    redraw();
  };
  return h('button',
    { type: 'button', 'aria-expanded': `${folder.isOpen}`, 'aria-label': `Prefixes below ${folder.name}`, onclick },
    folder.isOpen ? '▾' : '▸');
}

function endOf(level, depth) {
  const isFull = level.folders.length >= foldersMax && !level.current;
  const words = level.isBusy ? 'Counting …'
    : level.problem ? 'The prefixes could not be read.'
    : level.cursor && isFull ? 'This level is cut off. Type a longer prefix to see the rest.'
    : level.cursor ? 'This level is cut off.'
    : depth > 0 && level.folders.length === 0 && 'No further prefixes.';
  return words && h('tr', { key: `end ${level.prefix}` }, h('td', { colspan: 4, class: 'hint' },
    indent(depth), words, ' ',
    level.cursor && !isFull && (level.folders.length + level.own.keys > 0 || !level.isBusy)
      && h('button', { type: 'button', onclick: () => grow(level) }, level.problem ? 'Count again' : 'Load more')));
}
