/** A question in front of the page. Escape and "Cancel" leave everything as it is. */

import { h, show } from './dom.js';

/**
 * @param {object} question
 * @param {string} question.title
 * @param {unknown[]} question.content
 * @param {string} question.action On the button that does it.
 * @param {string} [question.dismissal] On the button that leaves everything as it is.
 * @param {boolean} [question.isGrave] Something is lost that cannot be had back.
 * @param {boolean} [question.staysOpen] The action closes the dialog itself, if it wants to.
 * @param {(form: HTMLFormElement, say: (text: string) => void, gone: AbortSignal) => Promise<void>} question.act
 *   The dialog closes when it ends. If it throws, the dialog stays and shows the problem.
 * @param {() => void} [question.closed] Called when the dialog has gone, whatever the answer was.
 */
export function openDialog({ title, content, action, dismissal = 'Cancel', isGrave, staysOpen, act, closed }) {
  const id = `question-${document.querySelectorAll('dialog').length}`;
  const message = h('div', { role: 'alert' });
  const submit = h('button', { type: 'submit', class: isGrave ? 'grave' : 'main' }, action);
  const gone = new AbortController();
  const dismiss = h('button', { type: 'button', onclick: () => dialog.close() }, dismissal);
  const form = h('form', null,
    h('h2', { id }, title),
    content,
    message,
    h('p', { class: 'buttons' }, submit, ' ', dismiss));
  const dialog = h('dialog', { 'aria-labelledby': id }, form);
  form.onsubmit = async event => {
    event.preventDefault();
    submit.disabled = true;
    show(message, h('p', null, 'Waiting for the response …'));
    try {
      await act(form, text => show(message, h('p', null, text)), gone.signal);
      show(message);
      if (!staysOpen) {
        dialog.close();
      }
    } catch (problem) {
      show(message, problemOf(problem));
    } finally {
      submit.disabled = false;
    }
  };
  dialog.addEventListener('close', () => {
    gone.abort();
    dialog.remove();
    closed?.();
  });
  document.body.append(dialog);
  dialog.showModal();

  // The key that has opened a grave question must not also answer it, if it is held or pressed twice.
  if (isGrave && document.activeElement === submit) {
    dismiss.focus();
  }

  // Over another page, the question would seem to be about that one.
  addEventListener('hashchange', () => submit.disabled || dialog.close(), { signal: gone.signal });
}

/** @param {Error & {title?: string, detail?: string}} problem */
export function problemOf(problem) {
  if (!problem.title) {
    console.error(problem);
  }

  return h('div', { class: 'problem' },
    h('strong', null, `✕ ${problem.title ?? 'The console hit an error'}`),
    h('p', null, problem.detail ?? `Reload the page. ${problem.message}`));
}
