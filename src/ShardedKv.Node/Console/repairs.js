/** Repairs of an application's data. The node says what one would do, and the user confirms exactly that. */

import { Problem } from './api.js';
import { openDialog, problemOf } from './dialog.js';
import { h } from './dom.js';
import { readAllAgain } from './remote.js';
import { queryOf, redraw } from './route.js';
import { visibleBlock } from './visible.js';
import { size } from './words.js';

/** What became of the last repair: its message or its problem. Null if there is nothing to tell. */
let news = null;
addEventListener('hashchange', () => void (news = null));

/** The page whose repair awaits its answer. A second click there does nothing. */
let askedAt = null;

/** Every page with repairs shows this. */
export const repairNews = () => h('div', { key: 'news', role: 'status' },
  news && (news instanceof Error ? problemOf(news) : h('p', { class: 'news plan' }, visibleBlock(news))));

/**
 * @param {object} repair
 * @param {string} repair.title
 * @param {string} repair.action On the button that confirms it.
 * @param {string} repair.path Below /v1/.
 * @param {Record<string, unknown>} repair.values
 * @param {unknown[]} [repair.fields] Asked for first. The named ones are added to the values.
 * @param {(form: HTMLFormElement) => Blob | string} [repair.body]
 * @param {() => void} [repair.done]
 */
export async function startRepair(repair) {
  const { title, fields, body } = repair;
  if (!fields) {
    if (askedAt !== location.hash) {
      askedAt = location.hash;
      await attempt(repair, repair.values, null, tell).catch(tell);
      askedAt = null;
    }

    return;
  }

  openDialog({
    title,
    content: fields,
    action: 'Continue',

    // The form stays open behind the question, so that nothing typed is lost if the answer is no.
    staysOpen: true,
    act: (form, say, gone) => attempt(
      repair, { ...repair.values, ...Object.fromEntries(new FormData(form)) }, body?.(form), say,
      form.closest('dialog'), gone),
  });
}

function tell(outcome) {
  news = outcome;
  redraw();
}

/**
 * @param {HTMLDialogElement} [form] It is closed once the repair is done.
 * @param {AbortSignal} [gone] Closing the dialog stops the repair.
 */
async function attempt(repair, values, body, say, form, gone) {
  const place = location.hash;
  try {
    const { message } = await send(repair.path, values, body, say, gone);
    form?.close();
    repair.done?.();
    news = message;
    readAllAgain();
  } catch (problem) {
    if (problem.isPlan) {
      tell(null);
      if (location.hash === place) {
        const planned = { at: problem.at ?? values.at, revision: problem.revision };
        confirm(repair, { ...values, ...planned, confirm: true }, body, problem.detail, form);
      }
    } else if (!gone?.aborted) {
      readAllAgain();
      throw problem;
    } else if (values.confirm) {
      dispatchEvent(new Event('unsure'));
      readAllAgain();
    }
  }
}

const confirm = (repair, values, body, plan, form) => openDialog({
  title: repair.title,
  content: h('p', { class: 'plan' }, visibleBlock(plan)),
  action: repair.action,
  isGrave: true,
  act: async (own, say, gone) => {
    await attempt(repair, values, body, say, own.closest('dialog'), gone);
    form?.close();
  },
});

/** Unlike fetch, this tells how much of a file has been sent. */
const send = (path, values, body, say, gone) => new Promise((resolve, reject) => {
  const request = new XMLHttpRequest();
  const lastLine = () => {
    try {
      return JSON.parse(request.responseText.trimEnd().split('\n').at(-1));
    } catch {
      return {};
    }
  };
  request.open('POST', `../v1/${path}?${queryOf({ ...values, progress: true })}`);
  request.setRequestHeader('X-Requested-With', 'console');
  request.upload.onprogress = ({ loaded, total }) => say(`Sent ${size(loaded)} of ${size(total)} …`);
  request.onprogress = () => lastLine().step && say(progressOf(lastLine()));
  request.onloadend = () => {
    const line = lastLine();
    if (request.status === 200 && line.message) {
      resolve(line);
      return;
    }

    const problem = line.problem ?? (line.title ? line : {
      title: 'The response is missing',
      detail: 'It is not known how far the repair has got. Look at the data, and repeat it if needed.',
    });
    if (problem.status === 401 || problem.status === 403) {
      dispatchEvent(new Event('denied'));
    }

    reject(new Problem(problem));
  };
  gone?.addEventListener('abort', () => request.abort());
  request.send(body);
});

const progressOf = ({ step, done, total }) => `${step[0].toUpperCase()}${step.slice(1)} …`
  + (done ? ` ${done.toLocaleString('en')}${total ? ` of about ${total.toLocaleString('en')}` : ''}` : '');
