/** Shows the view that the hash names, and says how the node is. */

import { showBackups } from './backups.js';
import { caller, loadCaller, may, mayUse, mustSignIn, prefixesWith } from './caller.js';
import { cluster, poll, watch } from './cluster.js';
import { showCollection } from './collection.js';
import { showData } from './data.js';
import { h, show } from './dom.js';
import { showEvents, showNewest } from './events.js';
import { showJobs } from './jobs.js';
import { findingsOf, healthOf } from './judge.js';
import { showKeys } from './keys.js';
import { consoleOf, findingLine } from './links.js';
import { showLocks } from './locks.js';
import { showNode } from './node.js';
import { showOperations } from './operations.js';
import { showOverview } from './overview.js';
import { button } from './parts.js';
import { showProjection } from './projection.js';
import { showReminder } from './reminder.js';
import { forgetRemotes } from './remote.js';
import { here } from './route.js';
import { showShard } from './shard.js';
import { showShards } from './shards.js';
import { drawSignIn, drawUser } from './signin.js';
import { signOf } from './signs.js';
import { showTop } from './top.js';
import { clock, counted } from './words.js';

const content = document.getElementById('content');

const ofStatus = { isOfStatus: true, isAllowed: () => may('monitor') };
const ofKeys = { isAllowed: () => prefixesWith('read').length > 0 };
const ofData = (...kinds) => ({ isAllowed: () => kinds.some(kind => mayUse('read', kind)) });

/** A view that is not of the status looks for what is new itself. `under` names the link that stands for it. */
const views = {
  overview: { ...ofStatus, draw: showOverview },
  node: { ...ofStatus, draw: showNode, under: 'overview' },
  shards: { ...ofStatus, draw: showShards },
  shard: { ...ofStatus, draw: showShard, under: 'shards' },
  keys: { ...ofKeys, draw: showKeys },
  top: { ...ofKeys, draw: showTop, under: 'keys' },
  locks: { draw: showLocks, isAllowed: () => prefixesWith('lock').length > 0 },
  data: { ...ofData('journal', 'collection', 'queue'), draw: showData },
  collection: { ...ofData('collection'), draw: showCollection, under: 'data' },
  events: { ...ofData('journal'), draw: showEvents },
  newest: { ...ofData('journal'), draw: showNewest, under: 'events' },
  jobs: { ...ofData('journal', 'queue'), draw: showJobs },
  projection: { ...ofData('journal'), draw: showProjection, under: 'jobs' },
  reminder: { ...ofData('queue'), draw: showReminder, under: 'jobs' },
  backups: { draw: showBackups, isAllowed: () => may('monitor') },
  operations: { ...ofStatus, draw: showOperations },
};

/** An idle page notices within this time that its session has ended, or that the user's rights have changed. */
const callerMs = 15_000;

/** The list of keys counts their times to live down in these steps. */
const expiryMs = 5000;

const noView = {
  draw: target => show(target,
    h('h1', null, 'Nothing to show'),
    h('p', null, 'Your roles let you neither monitor the cluster nor read keys. Ask an administrator for a role.')),
};

let shown = null;

function drawView() {
  if (mustSignIn) {
    return;
  }

  const { view: name, query } = here();
  const allowed = [name, 'overview', 'keys', 'data', 'locks'].find(one => views[one]?.isAllowed?.());
  const view = views[allowed] ?? noView;
  drawRefusal(name, allowed);
  if (allowed !== name && allowed) {
    history.replaceState(null, '', `#${allowed}`);
  }

  if (view !== shown) {
    shown = view;
    forgetRemotes();
    content.replaceChildren();
    scrollTo(0, 0);
  }

  for (const link of document.querySelectorAll('nav a')) {
    link.hidden = !views[link.hash.slice(1)].isAllowed();
    if (link.hash === `#${view.under ?? allowed}`) {
      link.setAttribute('aria-current', 'page');
    } else {
      link.removeAttribute('aria-current');
    }
  }

  drawTitle();
  if (cluster.status || !view.isOfStatus) {
    view.draw(content, query);
  } else {
    show(content, h('p', null, cluster.problem ? 'The node has not reported yet.' : 'Loading …'));
  }
}

/** The name of the view that was shown in place of one that the user may not see; null if there is none. */
let substitute = null;

/** Everybody's first address leads to the overview, so that one is replaced without a word. */
function drawRefusal(name, allowed) {
  const isRefused = allowed && allowed !== name && name !== 'overview' && Object.hasOwn(views, name);
  if (isRefused || substitute !== allowed) {
    substitute = isRefused ? allowed : null;
    show(document.getElementById('refusal'), isRefused
      && h('div', { class: 'caution' }, `Your roles do not let you see the view "${name}". Ask an administrator.`));
  }
}

function drawTitle() {
  const self = cluster.status?.nodes.find(node => node.self);
  const view = document.querySelector('nav a[aria-current]')?.textContent;
  document.title = [view, self?.name, 'ShardedKv'].filter(Boolean).join(' · ');
}

function drawNode() {
  const self = cluster.status?.nodes.find(node => node.self);
  if (self) {
    show(document.getElementById('node'), 'ShardedKv ', h('strong', null, self.name));
  }

  drawTitle();
  const health = cluster.status && healthOf(cluster.status);
  const warnings = health && findingsOf(cluster.status, ({ severity }) => severity === 'warning').length;
  show(document.getElementById('health'), cluster.problem
    ? [signOf('failure'), ' No answer']
    : health && h('a', { href: '#overview' }, signOf(warnings && health.level === 'ok' ? 'warning' : health.level),
      ` ${health.word}`, warnings > 0 && `, ${counted(warnings, 'warning')}`));
  drawConnection(self);
  drawOutage(cluster.problem ? null : health);
}

/** Above every view, while the cluster is not healthy. The first finding is the likely cause of the others. */
function drawOutage(health) {
  const hasFailed = health?.level === 'failure';
  const banner = health?.reasons.length > 0 && h('div', { class: hasFailed ? 'problem' : 'caution' },
    h('strong', null, findingLine(health.reasons[0])),
    hasFailed && ` ${health.sentence}.`);
  show(document.getElementById('outage'), banner);
}

function drawConnection(self) {
  const { problem, seenAt, status } = cluster;
  document.body.classList.toggle('old', problem !== null);
  const others = status?.nodes.filter(node => !node.self && node.reachable && node.httpAddress) ?? [];
  show(document.getElementById('connection'), problem && h('div', { class: 'problem' },
    h('strong', null, `✕ ${self?.name ?? 'The node'} ${problem.status ? 'does not report' : 'does not answer'}. `),
    problem.status ? `${problem.title}: ${problem.detail} ` : 'The fault can also be in your connection. ',
    seenAt ? `The data shown is from ${clock(seenAt)}. ` : '', 'Trying again every second.',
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
addEventListener('unsure', () => {
  const notice = document.getElementById('notice');
  show(notice, h('div', { class: 'caution' },
    'You have cancelled a change that had got no answer, so all or some of it may have been applied. Check the data. ',
    button('Dismiss', () => show(notice))));
});
addEventListener('redraw', drawView);
await refreshCaller();
addEventListener('hashchange', () => {
  drawView();

  // The link that had the focus may be gone, and the keyboard would begin again at the top of the page.
  if (document.activeElement === document.body) {
    content.focus({ preventScroll: true });
  }
});
document.addEventListener('visibilitychange', () => {
  poll();
  drawView();
});
setInterval(() => document.hidden || shown !== views.keys || drawView(), expiryMs);
setInterval(() => document.hidden || refreshCaller(), callerMs);
