/** Shows the view that the hash names, and says how the node is. */

import { caller, loadCaller, may, mustSignIn, prefixesWith } from './caller.js';
import { cluster, poll, watch } from './cluster.js';
import { h, show } from './dom.js';
import { healthOf, outageOf } from './judge.js';
import { showKeys } from './keys.js';
import { showOperations } from './operations.js';
import { consoleOf, showOverview } from './overview.js';
import { here } from './route.js';
import { showShards } from './shards.js';
import { drawSignIn, drawUser } from './signin.js';
import { signOf } from './signs.js';

const content = document.getElementById('content');

/** Keys are no part of the status: their view looks for what is new itself. */
const views = {
  overview: { title: 'Overview', draw: showOverview, isOfStatus: true },
  shards: { title: 'Shards', draw: showShards, isOfStatus: true },
  keys: { title: 'Keys', draw: showKeys, isOfStatus: false },
  operations: { title: 'Operations', draw: showOperations, isOfStatus: true },
};

/** An idle page notices within this time that its session has ended, or that the user's rights have changed. */
const callerMs = 15_000;

const noView = {
  draw: target => show(target,
    h('h1', null, 'Nothing to show'),
    h('p', null, 'Your roles let you neither monitor the cluster nor read keys. Ask an administrator for a role.')),
};

const isAllowed = view => view.isOfStatus ? may('monitor') : prefixesWith('read').length > 0;

let shown = null;

function drawView() {
  if (mustSignIn) {
    return;
  }

  const { view: name, query } = here();
  const view = [views[name], views.overview, views.keys].find(one => one && isAllowed(one)) ?? noView;
  if (view === views.keys && name !== 'keys') {
    history.replaceState(null, '', '#keys');
  }

  if (view !== shown) {
    shown = view;
    content.replaceChildren();
    scrollTo(0, 0);
  }

  for (const link of document.querySelectorAll('nav a')) {
    link.hidden = !isAllowed(views[link.hash.slice(1)]);
    if (views[link.hash.slice(1)] === view) {
      link.setAttribute('aria-current', 'page');
    } else {
      link.removeAttribute('aria-current');
    }
  }

  if (cluster.status || !view.isOfStatus) {
    view.draw(content, query);
  } else {
    show(content, h('p', null, cluster.problem ? 'The node has not reported yet.' : 'Loading …'));
  }
}

function drawNode() {
  const self = cluster.status?.nodes.find(node => node.self);
  if (self) {
    show(document.getElementById('node'), 'ShardedKv ', h('strong', null, self.name));
    document.title = `${self.name} · ShardedKv`;
  }

  const health = cluster.status && healthOf(cluster.status);
  show(document.getElementById('health'), cluster.problem
    ? [signOf('failure'), ' No answer']
    : health && h('a', { href: '#overview' }, signOf(health.level), ` ${health.word}`));
  drawConnection(self);
  drawOutage(cluster.problem ? null : health);
}

/** Above every view, while a node is down or the cluster does not serve all keys. */
function drawOutage(health) {
  const outage = health && outageOf(cluster.status);
  const hasFailed = health?.level === 'failure';
  const banner = (outage || hasFailed) && h('div', { class: hasFailed ? 'problem' : 'caution' },
    h('strong', null, outage ?? `${health.word}.`),
    hasFailed && ` ${health.sentence}.`);
  show(document.getElementById('outage'), banner);
}

function drawConnection(self) {
  const { problem, seenAt, status } = cluster;
  document.body.classList.toggle('old', problem !== null);
  const others = status?.nodes.filter(node => !node.self && node.reachable && node.httpAddress) ?? [];
  show(document.getElementById('connection'), problem && h('div', { class: 'problem' },
    h('strong', null, `✕ ${self?.name ?? 'The node'} ${problem.status ? 'does not report' : 'does not answer'}. `),
    problem.status ? `${problem.title}: ${problem.detail} ` : '',
    seenAt ? `The data shown is from ${seenAt.toLocaleTimeString('en-GB')}. ` : '', 'Trying again every second.',
    others.length > 0 && [' Other nodes: ', others.map((node, index) => [index > 0 && ', ', node.name, ' ', consoleOf(node)]), '.']));
}

async function refreshCaller() {
  const [before, wasSignedOut] = [caller, mustSignIn];
  await loadCaller();
  if (shown && before.user && caller.user !== before.user) {
    // One user must not find what another has left on the page.
    location.reload();
    return;
  }

  drawSignIn(refreshCaller);
  if (!shown || wasSignedOut || JSON.stringify(caller) !== JSON.stringify(before)) {
    if (!may('monitor')) {
      cluster.status = cluster.problem = null;
    }

    drawUser();
    drawNode();
    drawView();
    poll();
  }
}

document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault();
  content.focus();
});
watch(() => {
  drawNode();
  if (shown?.isOfStatus) {
    drawView();
  }
});
addEventListener('denied', refreshCaller);
await refreshCaller();
addEventListener('hashchange', drawView);
document.addEventListener('visibilitychange', poll);
setInterval(() => document.hidden || refreshCaller(), callerMs);
