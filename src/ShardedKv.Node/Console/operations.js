/** What can be done to the cluster, and what was. */

import { ask } from './api.js';
import { may } from './caller.js';
import { askToCancel, askToDrain, askToJoin, askToLeave, askToMove, lastAsked } from './changes.js';
import { cluster } from './cluster.js';
import { problemOf } from './dialog.js';
import { h, show } from './dom.js';
import { whyNoChange } from './judge.js';
import { linked } from './links.js';
import { movesOf } from './moves.js';
import { hint, section, table } from './parts.js';
import { signOf } from './signs.js';
import { counted, dateTime, some } from './words.js';

const kinds = [
  ['Move a shard…', 'to another group, to spread load', () => askToMove()],
  ['Add groups…', 'after nodes were added, or to spread load', askToJoin],
  ['Remove groups…', 'and give their shards to the others', askToLeave],
  ['Drain nodes…', 'before they are stopped for good', askToDrain],
];

/** The newest first; null before the first answer. */
let operations = null;
let problem = null;
let isAsking = false;

/** @param {Element} target */
export function showOperations(target) {
  if (!isAsking && !cluster.problem) {
    refresh();
  }

  const { status } = cluster;
  const obstacle = whyNoChange(status);
  const last = operations?.find(operation => operation.operation === lastAsked);
  show(target,
    h('h1', { key: 'title' }, 'Operations'),
    obstacle && h('p', { key: 'obstacle', class: 'caution' }, obstacle),
    !may('operate') && h('p', { key: 'rights', class: 'hint' }, 'Your roles do not let you change the cluster.'),
    may('operate') && h('ul', { key: 'kinds', class: 'kinds' }, kinds.map(([title, purpose, act]) =>
      h('li', null,
        h('button', { type: 'button', onclick: act, disabled: obstacle !== null }, title),
        h('span', null, purpose)))),
    h('div', { key: 'last', role: 'status' }, last && h('p', { class: 'news' },
      linked(wordsOf(last)), ': ', stateOf(status, last))),
    movesOf(status),
    section('balancing', 'Balancing', balanceOf(status)),
    section('operations', 'Recent operations',
      problem && problemOf(problem),
      !problem && !operations && h('p', null, 'Loading …'),
      !problem && operations?.length === 0 && h('p', null, 'Nothing yet.'),
      operations?.length > 0 && table(operations, one => one.operation, [
        ['What', one => isAutomatic(one)
          ? [one.kind === 'drain' ? 'By the cluster' : 'By the balancer',
            h('div', { class: 'hint reason' }, linked(one.reason))]
          : linked(wordsOf(one))],
        ['State', one => [stateOf(status, one), cancelButtonOf(one, obstacle)]],
      ])));
}

const isAutomatic = operation => operation.reason && operation.state !== 'refused';

/** The replacement of a node cannot be cancelled. It ends by itself if the node comes back. */
function cancelButtonOf(operation, obstacle) {
  const isReplacement = operation.kind === 'drain' && isAutomatic(operation);
  const onclick = () => askToCancel(operation.operation, wordsOf(operation));
  return operation.state === 'pending' && !isReplacement && may('operate')
    && h('div', null, h('button', { type: 'button', onclick, disabled: obstacle !== null }, 'Cancel…'));
}

function balanceOf({ balance }) {
  if (!balance) {
    return hint('The state of the balancer is unknown until the leader of the meta group g0 reports it.');
  }

  return [
    h('p', { key: 'state' }, linked(balance.state)),
    balance.moves.length === 0 ? hint('There are no recent moves.')
      : table(balance.moves, move => move.at + move.reason, [
        ['When', move => move.at ? dateTime(move.at) : 'Unknown', 'reason'],
        ['Move and reason', move => linked(move.reason)],
      ]),
  ];
}

async function refresh() {
  isAsking = true;
  try {
    const answer = await (await ask('controller/operations?read=eventual', { timeoutMs: 3000 })).json();
    const isPending = operation => operation.state === 'pending' ? 0 : 1;
    operations = answer.operations.reverse().sort((a, b) => isPending(a) - isPending(b));
    problem = null;
  } catch (failure) {
    problem = failure;
  }

  isAsking = false;
}

function wordsOf({ kind, asked }) {
  const names = letter => list => list.map(item => letter + item);
  return kind === 'move' ? `Move s${asked.shard} to g${asked.group}`
    : kind === 'leave' ? `Remove ${some(names('g')(asked.groups))}`
    : kind === 'drain' ? `Drain ${some(asked.nodes)}`
    : asked.groups ? `Add ${asked.groups.map(nodes => `a group on ${nodes.join(', ')}`).join(' and ')}`
    : `Add ${counted(asked.count, 'group')} of ${counted(asked.replicas, 'copy', 'copies')}`;
}

function stateOf(status, { operation, state, kind, reason, asked, warning, cancelled }) {
  const waitingFor = status.operations?.find(pending => pending.id === operation)?.waitingFor;
  const wait = waitingFor && h('div', { class: 'hint reason' }, linked(`Waiting for ${waitingFor}.`));
  const draining = kind === 'drain' && state === 'pending'
    ? status.nodes.filter(node => asked.nodes.includes(node.name) && node.isDraining) : [];
  return cancelled ? 'cancelled'
    : state === 'refused' ? [signOf('failure'), ` refused: ${reason}`]
    : draining.length > 0 ? [signOf('busy'), ` under way: ${draining.map(node => `${node.name} has ${counted(node.replicas, 'copy', 'copies')} left`).join(', ')}`, wait]
    : state === 'pending' ? [signOf('busy'), ' under way', wait]
    : [signOf('ok'), ' done', warning && h('div', { class: 'hint reason' }, warning)];
}
