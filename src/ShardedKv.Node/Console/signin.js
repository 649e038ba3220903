/** Signing in and out. The node keeps the token in a cookie that scripts cannot read. */

import { ask, Problem } from './api.js';
import { caller, mustSignIn } from './caller.js';
import { openDialog, problemOf } from './dialog.js';
import { h, show } from './dom.js';

const post = (path, body) =>
  ask(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });

const field = (label, name, attributes) =>
  h('label', null, label, h('input', { name, required: true, autocapitalize: 'none', ...attributes }));

/**
 * Covers the page while the node requires a sign-in. It is a dialog so that it also covers other dialogs.
 * @param {() => Promise<void>} refresh Asks the node again who the caller is.
 */
export function drawSignIn(refresh) {
  const page = document.getElementById('sign-in');
  if (!mustSignIn) {
    page?.close();
    page?.remove();
  } else if (!page) {
    const fresh = h('dialog', { id: 'sign-in', 'aria-label': 'Sign in', closedby: 'none' });
    fresh.onclose = () => fresh.isConnected && fresh.showModal();
    document.body.append(fresh);
    fresh.showModal();
    drawForm(fresh, false, refresh);
  }
}

function drawForm(page, usesToken, refresh) {
  const message = h('div', { role: 'alert' });
  const submit = h('button', { type: 'submit', class: 'main' }, 'Sign in');
  const form = h('form', { method: 'post' },
    h('h1', null, 'Sign in to ShardedKv'),
    caller.user && h('p', { class: 'news' }, 'Your session has ended. Sign in to continue.'),
    !isSecureContext && h('p', { class: 'caution' },
      'This connection is not encrypted. Others can read what you send.'),
    usesToken ? field('Token', 'token', { type: 'password', autocomplete: 'off' }) : [
      field('User', 'user', { autocomplete: 'username', spellcheck: 'false', value: caller.user }),
      field('Password', 'password', { type: 'password', autocomplete: 'current-password' }),
    ],
    message,
    h('p', { class: 'buttons' }, submit, ' ',
      h('button', { type: 'button', onclick: () => drawForm(page, !usesToken, refresh) },
        usesToken ? 'Use a password' : 'Use a token')));
  form.onsubmit = async event => {
    event.preventDefault();
    submit.disabled = true;
    show(message);
    await signIn(form.elements, refresh).catch(problem => show(message, problemOf(problem)));
    submit.disabled = false;
    form.querySelector('[type=password]').select();
  };
  page.replaceChildren(form);
  form.querySelector('input:invalid').focus();
}

async function signIn({ user, password, token }, refresh) {
  const login = token ? { token: token.value.trim() } : { user: user.value.trim(), password: password.value };
  await post('auth/login', { ...login, cookie: true });
  await refresh();
  if (mustSignIn) {
    throw new Problem({ title: 'The sign-in did not last', detail: 'Allow cookies for this page, and try again.' });
  }
}

/** Reloading removes everything that the user has seen from the page. */
const signOut = () => post('auth/logout').then(() => location.reload());

const askToRetry = problem => openDialog({
  title: 'The sign-out was not confirmed',
  content: [problemOf(problem)],
  action: 'Try again',
  act: signOut,
});

/** A certificate or an application's own login cannot be ended from here. */
export function drawUser() {
  const canSignOut = !['certificate', 'application', 'password'].includes(caller.method);
  show(document.getElementById('user'), caller.user && [
    h('span', { title: `Signed in as ${caller.user}` }, caller.user),
    canSignOut && h('button', { type: 'button', onclick: () => signOut().catch(askToRetry) }, 'Sign out'),
  ]);
}
