/** One key: its value, which follows changes from elsewhere, and what can be done with it. */

import { ask, Problem, read, write } from './api.js';
import { bytesOf, from64, lineOf, to64 } from './bytes.js';
import { hasRight, mustSignIn } from './caller.js';
import { openDialog, problemOf } from './dialog.js';
import { h, show } from './dom.js';
import { draftOf, dropDraft, keepDraft } from './drafts.js';
import { expiryField, expiryIn } from './expiry.js';
import { shardLink } from './links.js';
import { editable, formsOf, shownMax } from './value.js';
import { hasHidden, isLong, visibleBlock, visibleLine, visibleName, wordsOf } from './visible.js';
import { size, span } from './words.js';

const refreshMs = 2000;

/**
 * @typedef {object} Value
 * @property {number} revision
 * @property {Uint8Array} bytes Its beginning when it is long.
 * @property {number} length Of the whole.
 * @property {number | null} expiresAt By this page's clock; null when it stays.
 * @property {ReturnType<typeof formsOf>} seen
 */

/** The open key. Another one gets another object, so late answers find nobody. */
let open = null;

/**
 * @param {Element} target
 * @param {string} key64
 * @param {{close: string, changed: (key64: string, value: Value | null) => void}} around Where "Close" leads, and who
 * hears that the key was changed or deleted here.
 */
export function showKey(target, key64, around) {
  if (open?.key64 !== key64 || open.target !== target) {
    clearTimeout(open?.timer);
    open = { key64, target, around, value: null, shard: null, problem: null, form: null, timer: 0 };
    open.edit = draftOf(key64);
    refresh(open);
  }

  open.around = around;
  draw(open);
}

async function refresh(key) {
  const isRefused = mustSignIn || (key.problem?.isDenied && !hasRight('read', from64(key.key64)));
  if (!document.hidden && !key.isWriting && !isRefused) {
    await load(key);
    await locate(key);
  }

  if (key === open && key.target.isConnected) {
    key.timer = setTimeout(() => refresh(key), refreshMs);
  } else if (key === open) {
    open = null;
  }
}

/** A key never changes its shard, so one answer is enough. The value is shown without it too. */
async function locate(key) {
  if (key.shard === null && key.value && !key.problem) {
    key.shard = await read('key-info', { key64: key.key64, timeout: '2s' }).then(info => info.shard, () => null);
    draw(key);
  }
}

/** Long values are not loaded whole: the range counts for those that are stored in parts, the others end at 1 MiB. */
async function load(key) {
  const known = key.value;
  try {
    // A 304 would not tell the time that is left, which stands still while the cluster is down.
    const headers = { Range: `bytes=0-${shownMax - 1}`, ...known?.expiresAt === null && { 'If-None-Match': `"${known.revision}"` } };
    const response = await ask(`kv?key64=${key.key64}`, { headers });
    if (response.status !== 304) {
      const all = new Uint8Array(await response.arrayBuffer());
      const length = Number(response.headers.get('Content-Range')?.split('/')[1] ?? all.length);
      const bytes = all.subarray(0, shownMax);
      const expiresIn = response.headers.get('Expires-In');
      key.value = {
        revision: Number(response.headers.get('ETag').slice(1, -1)),
        bytes,
        length,
        expiresAt: expiresIn === null ? null : Date.now() + parseInt(expiresIn, 10),
        seen: formsOf(bytes, length === bytes.length),
      };
    }

    key.problem = null;
  } catch (problem) {
    key.problem = problem;
    if (problem.isAbsent) {
      key.value = null;
    }
  }

  draw(key);
}

function draw(key) {
  if (key !== open) {
    return;
  }

  const { value, problem, edit } = key;
  const name = from64(key.key64);
  show(key.target,
    h('div', { key: 'head', class: 'title' },
      h('h2', { tabindex: '-1' }, visibleName(name)),
      h('a', { href: key.around.close }, 'Close')),
    isLong(name) && h('details', { key: 'whole' },
      h('summary', null, 'The whole key'), h('pre', { tabindex: '0' }, visibleLine(wordsOf(name)))),
    problem?.isAbsent ? h('p', { key: 'gone' }, 'This key does not exist.') : problem && problemOf(problem),
    value && problem && h('p', { key: 'old', class: 'hint' }, 'This value may have changed since it was last read.'),
    !value && !problem && h('p', { key: 'loading' }, 'Loading …'),
    value && h('p', { key: 'facts', class: 'facts' },
      h('span', null, `Revision ${value.revision}`), ' ',
      h('span', null, size(value.length)), ' ',
      h('span', null, lifeOf(value)),
      key.shard !== null && [' ', h('span', null, 'in shard ', shardLink(key.shard))]),
    edit && (value || problem) ? editorOf(key) : value && viewOf(key));
}

const lifeOf = ({ expiresAt }) => expiresAt === null ? 'stays until deleted' : `expires in ${span(expiresAt - Date.now())}`;

function viewOf(key) {
  const { value } = key;
  const { forms, best } = value.seen;
  const form = forms[key.form] === undefined ? best : key.form;
  const isWhole = value.length === value.bytes.length;
  const mayWrite = hasRight('write', from64(key.key64));
  const canEdit = mayWrite && isWhole && editable(forms.text) !== null;
  return [
    Object.keys(forms).length > 1 && h('fieldset', { key: 'forms', class: 'forms' },
      h('legend', { class: 'unseen' }, 'Show as'),
      [['text', 'Text'], ['json', 'JSON'], ['bytes', 'Bytes']].filter(([name]) => forms[name] !== undefined).map(([name, title]) =>
        h('label', null, h('input', { type: 'radio', name: 'form', value: name, checked: name === form, onchange: () => { key.form = name; draw(key); } }), title))),
    value.length === 0 ? h('p', { key: 'empty' }, '(empty)')
      : h('pre', { key: 'value', tabindex: '0', 'aria-label': 'Value', class: form },
        form === 'bytes' ? forms.bytes : visibleBlock(forms[form])),
    !isWhole && h('p', { key: 'part' },
      `The first ${size(value.bytes.length)} of ${size(value.length)}. This value is too large to edit here.`),
    mayWrite && isWhole && !canEdit && h('p', { key: 'fixed', class: 'hint' },
      'This value cannot be edited here, because a text field would change its bytes. Use "skv put --file".'),
    h('p', { key: 'buttons', class: 'buttons' },
      canEdit && h('button', { type: 'button', class: 'main', onclick: () => beginEdit(key) }, 'Edit'), ' ',
      h('a', { href: `../v1/kv?key64=${key.key64}`, download: nameOf(key), class: 'button' }, 'Download'), ' ',
      mayWrite && h('button', { type: 'button', onclick: () => askExpiry(key) }, 'Expiry…'), ' ',
      mayWrite && h('button', { type: 'button', onclick: () => askToDelete(key) }, 'Delete…')),
  ];
}

/** Of a file: the last part of the key. */
const nameOf = key => lineOf(from64(key.key64)).split('/').at(-1).slice(-100) || 'value';

function beginEdit(key) {
  const { text, back } = editable(key.value.seen.forms.text);
  key.edit = { base: key.value, text, back, problem: null, saving: null };
  draw(key);
  key.target.querySelector('textarea').focus();
}

function endEdit(key) {
  key.edit?.saving?.abort();
  key.edit = null;
  dropDraft(key.key64);
}

/** The button that was pressed is gone, and the keyboard would begin again at the top of the page. */
function drawWithFocus(key) {
  draw(key);
  if (key === open && document.activeElement === document.body) {
    (key.target.querySelector('button.main') ?? key.target.querySelector('h2')).focus({ preventScroll: true });
  }
}

function editorOf(key) {
  const { value, edit } = key;
  const isChanged = value?.revision !== edit.base.revision;
  const isSame = isChanged && value?.length === edit.base.length && to64(value.bytes) === to64(edit.base.bytes);
  const type = event => {
    edit.text = event.target.value;
    keepDraft(key.key64, edit);
  };
  return h('form', { key: 'edit', onsubmit: event => { event.preventDefault(); save(key, isSame ? value : edit.base); } },
    isChanged && !isSame && conflictOf(key),
    h('p', { key: 'name' }, isChanged && !isSame ? 'Yours' : 'Value'),
    hasHidden(edit.base.seen.forms.text) && h('p', { key: 'hidden', class: 'caution' },
      'This value has invisible characters or direction overrides. The field keeps them, but cannot mark them.'),
    h('textarea', { name: 'value', 'aria-label': isChanged && !isSame ? 'Yours' : 'Value', rows: 14, spellcheck: 'false', autocapitalize: 'none', readonly: !!edit.saving, oninput: type }, edit.text),
    edit.problem && problemOf(edit.problem),
    edit.saving && h('p', { key: 'saving', role: 'status' }, 'Saving …'),
    h('p', { key: 'buttons', class: 'buttons' },
      isChanged && !isSame
        ? h('button', { key: 'over', type: 'button', class: 'grave', onclick: () => save(key, value) }, value ? 'Save yours over it' : 'Save yours as a new key')
        : h('button', { key: 'save', type: 'submit', class: 'main' }, 'Save'), ' ',
      h('button', { type: 'button', onclick: () => { endEdit(key); drawWithFocus(key); } }, isChanged && !isSame ? 'Keep theirs' : 'Cancel')));
}

function conflictOf(key) {
  const { value } = key;
  return h('div', { key: 'conflict', class: 'problem', role: 'alert' },
    h('strong', null, value ? '! This key has changed meanwhile' : '! This key has been deleted, or has expired'),
    value && h('p', null, `Theirs, revision ${value.revision}:`),
    value && h('pre', { tabindex: '0', 'aria-label': 'Theirs' },
      value.seen.forms.text === undefined ? value.seen.forms.bytes : visibleBlock(value.seen.forms.text)));
}

/**
 * The only way in which the console changes a key.
 * @param {Value | null} seen What the user has seen of it; null if it was absent. Nothing newer is changed.
 * @param {object} operation @param {AbortSignal} gone
 */
async function change(key64, seen, operation, gone) {
  const condition = seen ? { ifRevision: seen.revision } : { ifAbsent: true };
  if (!(await write('transaction', { if: [{ key64, ...condition }], then: [{ key64, ...operation }] }, gone)).held) {
    throw new Problem({
      status: 412,
      title: seen ? 'Not done: the key has changed meanwhile' : 'This key exists',
      detail: seen ? 'Cancel, check its value, and try again.' : 'Choose another, or find it in the list and edit it.',
    });
  }
}

/** @param {Value | null} over What it replaces. That keeps its expiry. */
async function save(key, over) {
  const { edit } = key;
  if (edit.saving) {
    return;
  }

  const value64 = to64(bytesOf(edit.back(edit.text)));
  [edit.saving, edit.problem, key.isWriting] = [new AbortController(), null, true];
  draw(key);
  const problem = await change(key.key64, over, { op: over ? 'overwrite' : 'put', value64 }, edit.saving.signal)
    .catch(failure => failure);
  if (problem?.status === 401 && !problem.mayBeApplied) {
    Object.assign(problem, { title: 'Not saved yet', detail: 'Your session had ended. Sign in, then press Save.' });
  }

  // After a conflict, what is there now is shown beside the edited text. It can be this edit, if an answer was lost.
  await loadChange(key);
  [edit.saving, edit.problem, key.isWriting] = [null, problem?.status === 412 ? null : problem, false];
  if (key.edit === edit && (!problem || (!key.problem && key.value && to64(key.value.bytes) === value64))) {
    endEdit(key);
  }

  drawWithFocus(key);
}

async function loadChange(key) {
  await load(key);
  key.around.changed(key.key64, key.value);
}

/** Asks before it changes the value that is shown now. @param {(form: HTMLFormElement) => object} operationOf */
function askToChange(key, { content, ...question }, operationOf) {
  const seen = key.value;
  openDialog({
    ...question,
    content: [h('p', { class: 'name' }, visibleName(from64(key.key64))), content],
    act: async (form, say, gone) => {
      await change(key.key64, seen, operationOf(form), gone);
      await loadChange(key);
    },
    closed: () => drawWithFocus(key),
  });
}

const askToDelete = key => askToChange(key,
  { title: 'Delete this key?', content: h('p', null, 'This cannot be undone.'), action: 'Delete', isGrave: true },
  () => ({ op: 'delete' }));

const askExpiry = key => askToChange(key, {
  title: 'When does this key expire?',
  content: [expiryField(key.value.expiresAt !== null),
    h('p', { class: 'hint' }, `It now ${lifeOf(key.value)}. The time counts only while the cluster runs.`)],
  action: 'Set',
}, form => ({ op: 'expire', expiresAfterMs: expiryIn(form) }));

/** @param {string} prefix To begin with. @param {(key64: string) => void} created */
export function createKey(prefix, created) {
  openDialog({
    title: 'New key',
    content: [
      h('label', null, 'Key', h('input', { name: 'key', value: prefix, required: true, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' })),
      h('label', null, 'Value', h('textarea', { name: 'value', rows: 8, spellcheck: 'false', autocapitalize: 'none' })),
      expiryField(),
    ],
    action: 'Create',
    act: async (form, say, gone) => {
      const [key64, value64] = ['key', 'value'].map(name => to64(bytesOf(form.elements[name].value)));
      await change(key64, null, { op: 'put', value64, expiresAfterMs: expiryIn(form) }, gone);
      created(key64);
    },
  });
}
