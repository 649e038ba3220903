/** The changes of the cluster, each with what it means, asked for in a dialog. */

import { newIdempotencyKey, write } from './api.js';
import { cluster } from './cluster.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { readOnlyIn } from './judge.js';
import { goTo } from './route.js';
import { counted, size } from './words.js';

/** The id of the last change that was asked for here. */
export let lastAsked = null;

/**
 * @param {'move' | 'join' | 'leave' | 'drain' | 'cancel'} kind
 * @param {(form: HTMLFormElement) => object} bodyOf
 */
function open(kind, title, action, content, bodyOf) {
  // Pressed again after an unknown outcome, the button asks for the same change.
  let asked = { text: '', key: '' };
  openDialog({
    title,
    content,
    action,
    dismissal: kind === 'cancel' ? 'Let it go on' : undefined,
    act: async (form, say, gone) => {
      const body = bodyOf(form);
      const text = JSON.stringify(body);
      asked = text === asked.text ? asked : { text, key: newIdempotencyKey() };
      const { operation } = await write(`controller/${kind}?timeout=1s`, body, gone, asked.key);
      lastAsked = body.operation ?? operation;
      goTo('#operations');
    },
  });
}

const need = (list, what) => {
  if (list.length === 0) {
    throw Object.assign(new Error(), { title: `Choose ${what}`, detail: 'Nothing was changed.' });
  }

  return list;
};

const groups = () => cluster.status.groups.filter(group => group.group !== 0 && !group.isLeaving);
const shardsOf = group => cluster.status.shards.filter(shard => shard.group === group.group);
const sizeOf = shards => shards.some(shard => shard.bytes == null) ? 'size unknown'
  : size(shards.reduce((sum, shard) => sum + shard.bytes, 0));
const chosen = (form, name) => Array.from(form.querySelectorAll(`input[name="${name}"]:checked`), input => input.value);
const box = (name, value, ...words) => h('label', null, h('input', { type: 'checkbox', name, value }), words);
const warning = (...words) => h('p', { class: 'caution' }, h('strong', null, '! '), words);

/** @param {number} [shard] To begin with. */
export function askToMove(shard) {
  const { shards } = cluster.status;
  const targets = h('select', { name: 'group', required: true });
  const offerTargetsOf = number => {
    const from = shards.find(each => each.shard === number)?.group;
    const others = groups().filter(group => group.group !== from).map(group => h('option', { value: group.group },
      `g${group.group}, ${counted(shardsOf(group).length, 'shard')}, led by ${group.leaderNode ?? 'nobody'}`));
    targets.replaceChildren(...others.length > 0 ? others : [h('option', { value: '' }, 'There is no other group')]);
  };
  const onchange = event => offerTargetsOf(Number(event.target.value));
  offerTargetsOf(shard ?? shards[0]?.shard);
  open('move', 'Move a shard', 'Move', [
    h('label', null, 'Shard', h('select', { name: 'shard', onchange }, shards.map(each =>
      h('option', { value: each.shard, selected: each.shard === shard }, `s${each.shard}, now in g${each.group}${each.bytes === null ? '' : `, ${size(each.bytes)}`}`)))),
    h('label', null, 'To group', targets),
    h('p', null, 'The shard stays available. It remains in that group until groups are added or removed.'),
    warning('Copying its data uses disk and network bandwidth. Writes to it pause briefly at the hand-off.'),
  ], form => ({ shard: Number(form.elements.shard.value), group: Number(form.elements.group.value) }));
}

export function askToJoin() {
  const nodes = cluster.status.nodes
    .filter(node => node.reachable && !node.isDraining && !node.isDrained && !node.isReadOnly);
  const { shards } = cluster.status;
  open('join', 'Add groups', 'Add', [
    h('fieldset', null,
      h('legend', null, 'On which nodes?'),
      h('label', null, h('input', { type: 'radio', name: 'where', value: 'any', checked: true }), 'The cluster chooses'),
      h('div', { class: 'inner' },
        h('label', null, 'Groups ', h('input', { type: 'number', name: 'count', min: 1, max: 99, value: 1 })), ' ',
        h('label', null, 'Copies of each ', h('input', { type: 'number', name: 'replicas', min: 1, max: 9, value: Math.min(3, nodes.length) }))),
      h('label', null, h('input', { type: 'radio', name: 'where', value: 'these' }),
        'One group on these nodes (an odd number is best)'),
      h('div', { class: 'inner', onchange: event => { event.target.form.elements.where.value = 'these'; } }, nodes.map(node => box('node', node.name, node.name)))),
    h('p', null, 'New groups get an equal share of the shards.'),
    warning(`One more group gets about ${counted(Math.floor(shards.length / (groups().length + 1)), 'shard')} `,
      `of ${shards.length}. They stay available while they are copied, which uses disk and network bandwidth. `,
      'Shards that were moved by hand may be given to other groups.'),
  ], form => form.elements.where.value === 'any'
    ? { count: Number(form.elements.count.value), replicas: Number(form.elements.replicas.value) }
    : { groups: [need(chosen(form, 'node'), 'at least one node')] });
}

export function askToLeave() {
  open('leave', 'Remove groups', 'Remove', [
    h('fieldset', null, h('legend', null, 'Which?'),
      groups().map(group => box('group', group.group, `g${group.group}: ${counted(shardsOf(group).length, 'shard')}, ${sizeOf(shardsOf(group))}`))),
    h('p', null, 'Their shards move to the other groups, and then these groups are removed. No data is lost.'),
    warning('The other groups need enough disk space, and copying uses disk and network bandwidth.'),
  ], form => ({ groups: need(chosen(form, 'group'), 'at least one group').map(Number) }));
}

export function askToDrain() {
  const nodes = cluster.status.nodes.filter(node => !node.isDraining && !node.isDrained);
  const readOnly = readOnlyIn(cluster.status).map(node => node.name);
  open('drain', 'Drain nodes', 'Drain', [
    readOnly.length > 0 && h('p', null,
      `Read-only nodes (${readOnly.join(', ')}) need no other node, and leave at once.`),
    h('fieldset', null, h('legend', null, 'Which?'),
      nodes.map(node => box('node', node.name, `${node.name}: ${counted(node.replicas, 'copy', 'copies')}${node.reachable ? '' : ', does not answer'}${node.self ? ', serves this page' : ''}`))),
    h('p', null, 'Their data moves to other nodes. These nodes then leave the cluster and can be stopped.'),
    warning('A drain can be cancelled until it has finished. ',
      'To bring a node back after that, stop it, empty its data directory and start it again. ',
      'If too few nodes remain, groups keep fewer copies.'),
  ], form => ({ nodes: need(chosen(form, 'node'), 'at least one node') }));
}

/** @param {string} operation Its id. @param {string} words What it does. */
export function askToCancel(operation, words) {
  open('cancel', 'Cancel this operation?', 'Cancel the operation', [
    h('p', null, words),
    h('p', null, 'No shard moves for it, and a node that was being drained stays in the cluster. ',
      'Copies that have moved already do not move back.'),
  ], () => ({ operation }));
}
