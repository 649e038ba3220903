/** Whether the cluster is backed up on a schedule, and how well that works. */

import { ask, read } from './api.js';
import { may } from './caller.js';
import { cluster } from './cluster.js';
import { openDialog } from './dialog.js';
import { h, show } from './dom.js';
import { isServed } from './judge.js';
import { linked, nodeLink } from './links.js';
import { actions, button, facts, hint, section, table } from './parts.js';
import { drawRemote, readAllAgain, remote } from './remote.js';
import { signOf } from './signs.js';
import { visibleLine } from './visible.js';
import { counted, dateTime, size, some, span, unknown } from './words.js';

const refreshMs = 5000;
/** The node's listing is up to 10 seconds old, and this page's copy of it a few more. */
const listingAgeMs = 15_000;

const example = `sharded-kv.backup {
  # or a directory that all nodes share
  target = "s3://my-bucket/shop"
  interval = 1h
  keep-for = 7d
}`;

/** @param {Element} target */
export function showBackups(target) {
  const answer = remote('backups', '', () => read('backups'), refreshMs);
  show(target,
    h('h1', { key: 'title' }, 'Backups'),
    drawRemote(answer, 'The state of the backups', backups => backups.scheduled ? scheduleOf(backups) : howTo()));
}

/**
 * Tells the overview that the target or its newest point cannot be read. Late and failing backups are among the
 * findings on health. This asks seldom, because each request to S3 costs money.
 * @returns {Node | null}
 */
export function backupWarning() {
  const { value } = remote('backups', '', () => read('backups'), 60_000);
  return value?.scheduled && (!value.points || value.points[0]?.fault)
    ? h('p', { key: 'backups', class: 'caution' }, h('a', { href: '#backups' }, 'Backups'), ': ', verdictOn(value)[1])
    : null;
}

const howTo = () => [
  h('p', { class: 'caution' }, h('strong', null, 'Scheduled backups are not set up on this node.'),
    ' Replication protects against a lost node, but not against deleted or overwritten keys.'),
  h('p', null, 'Give all nodes these settings, and restart them one at a time:'),
  h('pre', null, example),
  h('p', null, 'For a single backup, run ', h('code', null, 'skv backup --out DIRECTORY'),
    '. Such backups are not listed here.'),
];

function scheduleOf(backups) {
  const { points, pointCount, lastFailure, missingNodes } = backups;
  const [level, verdict] = verdictOn(backups);
  return [
    h('p', { key: 'verdict', class: 'verdict' }, signOf(level), ' ', verdict),
    isInterrupted(cluster.status) && h('p', { key: 'halt', class: 'caution' },
      'No new restore point can be taken until all shards are served again.'),
    backups.targetFault && h('p', { key: 'fault', class: 'problem text' }, visibleLine(backups.targetFault)),
    facts([
      ['Target', visibleLine(backups.target)],
      ['Interval', span(backups.intervalMs)],
      ['Kept for', span(backups.keepForMs)],
      ['Encrypted', backups.encrypted ? 'yes' : 'no'],
    ]),
    may('backup') && actions(button('Take a restore point…', askToTake)),
    section('failure', 'Last failure',
      lastFailure ? failureOf(backups) : hint('No node that answers has had a failure since it started.'),
      missingNodes.length > 0 && hint(linked(`The failures of ${some(missingNodes)} are unknown.`))),
    points?.length > 0 && section('points', 'Restore points',
      table(points, point => point.id, [
        ['Taken', point => dateTime(point.time)],
        ['Age', point => span(point.ageMs), 'number wide'],
        ['Keys', keysOf, 'number'],
        ['New data', point => size(point.newBytes), 'number'],
        ['Users', point => point.fault ? unknown : point.hasUsers ? 'yes' : 'no', 'wide'],
        ['ID', point => point.id, 'wide'],
      ]),
      pointCount > points.length && hint(`These are the newest ${points.length} of ${counted(pointCount, 'point')}. `,
        h('code', null, 'skv backups --all --from TARGET'), ' lists all.'),
      hint('The keys include the events of persistent actors, and each part of a large value.'),
      hint(h('code', null, 'skv restore --check --from TARGET'), ' verifies the newest point.')),
  ];
}

const askToTake = () => openDialog({
  title: 'Take a restore point now?',
  content: h('p', null, 'The cluster keeps serving. Once the work has begun, it goes on if you leave.'),
  action: 'Take',
  act: () => ask('restore-points', { method: 'POST', timeoutMs: 86400e3 }).then(readAllAgain),
});

const nodesWarning = () => cluster.status?.nodes.find(node => node.backupWarning)?.backupWarning;

const isInterrupted = status => status?.shards.some(shard => !isServed(status, shard));

const keysOf = ({ fault, keys }) => fault ? [signOf('failure'), ` ${fault}`] : keys?.toLocaleString('en') ?? unknown;

const isFailing = ({ lastFailure, points }) =>
  lastFailure && !(points?.length > 0 && new Date(points[0].time) > new Date(lastFailure.time));

function verdictOn(backups) {
  const newest = backups.points?.[0];
  if (!backups.points) {
    return ['failure', 'The target cannot be read, so the restore points are unknown.'];
  }

  if (!newest) {
    return backups.lastFailure ? ['failure', 'There is no restore point, and the last attempt has failed.']
      : ['busy', 'There is no restore point yet.'];
  }

  const age = `The newest restore point is ${span(newest.ageMs)} old`;
  return newest.fault ? ['failure', `${age}, but it ${newest.fault}.`]
    : isFailing(backups) ? ['failure', `${age}, and the last attempt has failed.`]
    : newest.ageMs > 2 * backups.intervalMs + listingAgeMs ? ['warning', `${age}, which is more than two intervals.`]
    : nodesWarning() ? ['warning', `${age}, but ${visibleLine(nodesWarning())}`]
    : ['ok', `${age}.`];
}

function failureOf(backups) {
  const { time, node, reason } = backups.lastFailure;
  return [
    h('p', { class: isFailing(backups) ? 'problem text' : 'text' },
      `${dateTime(time)} on `, nodeLink(node), ': ', visibleLine(reason.replace(`node ${node}: `, ''))),
    !isFailing(backups) && hint('A later attempt has succeeded.'),
  ];
}
