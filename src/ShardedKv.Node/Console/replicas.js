/** The copies of groups, as the pages of a node and of a shard list them. */

import { signOf } from './signs.js';
import { counted, unknown } from './words.js';

/** The voting copies come first. */
export const copiesOf = group => [...group.replicas, ...group.standbys ?? [], ...group.readOnlyReplicas ?? []];

const roles = {
  leader: ['ok', 'leader'],
  follower: ['ok', 'follower'],
  'read-only': ['ok', 'read-only'],
  standby: ['ok', 'standby'],
  candidate: ['warning', 'seeking votes'],
  learner: ['busy', 'catching up'],
  fetching: ['busy', 'fetching the data again'],
  stopped: ['failure', 'stopped'],
};

function roleOf({ group, replica }) {
  const [level, words] = !replica.role ? ['failure', 'no answer']
    : replica.role === 'follower' && !group.leaderNode ? ['warning', 'follower without a leader']
    : roles[replica.role] ?? ['warning', replica.role];
  return [signOf(level), ` ${words}`, replica.progress && `, fetched ${replica.progress}`,
    replica.isLeaving && ', leaving'];
}

/** Without a leader there is nothing to measure it by. */
const lagOf = ({ group, replica }) => !group.leaderNode || replica.applied == null ? unknown
  : counted(Math.max(0, group.commit - replica.applied), 'entry', 'entries');

/** For rows that have a `group` and a `replica`. */
export const replicaColumns = [
  ['Role', roleOf],
  ['Lag', lagOf, 'number'],
  ['Term', ({ replica }) => replica.term ?? unknown, 'number wide'],
  ['Applied', ({ replica }) => replica.applied?.toLocaleString('en') ?? unknown, 'number wide'],
];
