/** The changes of the cluster, asked for in a dialog. The node says what one would do. */

import { ask, newIdempotencyKey, write } from './api.js';
import { cluster } from './cluster.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { goTo } from './route.js';
import { counted, size } from './words.js';

/** The id of the last change that was asked for here. */
export let lastAsked = null;

/**
 * @param {'move' | 'join' | 'leave' | 'drain'} kind
 * @param {(form: HTMLFormElement) => object} bodyOf
 */
const open = (kind, title, action, content, bodyOf) => openDialog({
  title,
  content,
  action: 'Continue',
  staysOpen: true,
  act: async (form, say, gone) => {
    const body = bodyOf(form);
    const plan = await ask(`controller/${kind}?plan=true`, { method: 'POST', body: JSON.stringify(body) })
      .catch(problem => problem.isPlan ? problem : Promise.reject(problem));
    if (!gone.aborted) {
      confirm({ title, action }, plan.detail, `${kind}?revision=${plan.revision}&`, body, form.closest('dialog'));
    }
  },
});

function confirm(question, plan, path, body, form) {
  // Pressed again after an unknown outcome, the button asks for the same change.
  const key = newIdempotencyKey();
  openDialog({
    ...question,
    content: h('p', { class: 'plan' }, plan),
    isGrave: true,
    act: async (own, say, gone) => {
      const { operation } = await write(`controller/${path}timeout=1s`, body, gone, key);
      lastAsked = body.operation ?? operation;
      form?.close();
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
  ], form => ({ shard: Number(form.elements.shard.value), group: Number(form.elements.group.value) }));
}

export function askToJoin() {
  const nodes = cluster.status.nodes
    .filter(node => node.reachable && !node.isDraining && !node.isDrained && !node.isReadOnly);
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
  ], form => form.elements.where.value === 'any'
    ? { count: Number(form.elements.count.value), replicas: Number(form.elements.replicas.value) }
    : { groups: [need(chosen(form, 'node'), 'at least one node')] });
}

export function askToLeave() {
  open('leave', 'Remove groups', 'Remove', [
    h('fieldset', null, h('legend', null, 'Which?'),
      groups().map(group => box('group', group.group, `g${group.group}: ${counted(shardsOf(group).length, 'shard')}, ${sizeOf(shardsOf(group))}`))),
  ], form => ({ groups: need(chosen(form, 'group'), 'at least one group').map(Number) }));
}

export function askToDrain() {
  const nodes = cluster.status.nodes.filter(node => !node.isDraining && !node.isDrained);
  open('drain', 'Drain nodes', 'Drain', [
    h('fieldset', null, h('legend', null, 'Which?'),
      nodes.map(node => box('node', node.name, `${node.name}: ${counted(node.replicas, 'copy', 'copies')}${node.reachable ? '' : ', does not answer'}${node.self ? ', serves this page' : ''}`))),
  ], form => ({ nodes: need(chosen(form, 'node'), 'at least one node') }));
}

/** @param {string} operation Its id. @param {string} words What it does. */
export const askToCancel = (operation, words) => confirm(
  { title: 'Cancel this operation?', action: 'Cancel the operation', dismissal: 'Let it go on' },
  `${words}: This ends it. No further node or group is removed, and what has moved does not move back.`,
  'cancel?', { operation });
