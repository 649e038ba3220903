using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Checks;

/// <summary>Each stamped write takes effect once, whatever its bytes go through the log, and is answered the same again; and its effect
/// is what the <see cref="ReferenceStore"/> says.</summary>
internal sealed class AtMostOnceCheck(ReferenceStore reference, Configuration configuration, int fastestPerMille = 1000)
{
    private readonly Dictionary<(SessionId, long Sequence, SessionId? Name), (LogIndex At, KvReply Reply)> _done = [];
    private readonly Dictionary<(SessionId, long Sequence, SessionId? Name), TimeSpan> _asked = [];
    private readonly TransactionCheck _transactions = new(reference);
    private readonly LockCheck _locks = new(reference, configuration, fastestPerMille);

    /// <summary>A region sends the write, for the first time or again.</summary>
    public void Asked(SessionStamp stamp, TimeSpan now) => _asked.TryAdd(IdOf(stamp), now);

    /// <summary>Null: the write was never applied.</summary>
    public KvReply? ReplyOf(SessionStamp stamp) => _done.TryGetValue(IdOf(stamp), out var first) ? first.Reply : null;

    /// <summary>Once for each entry, in order, with what the first replica to apply it answered.</summary>
    public void Applied(Entry entry, ImmutableArray<ApplyResult> results, TimeSpan now)
    {
        if (entry.Kind != EntryKind.Normal)
        {
            return;
        }

        var commands = EntryBatchCodec.Decode(entry.Payload).Commands;
        for (var place = 0; place < commands.Count; place++)
        {
            if (results[place].Reply is KvReply reply && TryDecode(commands[place]) is { } command)
            {
                Applied(command, reply, entry.Index, now);
            }
            else if (results[place].Reply is ExpiredRemoved removed)
            {
                foreach (var key in removed.Keys)
                {
                    Applied(key, entry.Index, now);
                }

                foreach (var shard in removed.PassedLocks)
                {
                    reference.SkipTo(shard, reference.Revision(shard) + 1, now);
                }
            }
        }
    }

    private void Applied(Key key, LogIndex index, TimeSpan now)
    {
        if (!reference.MayBeOver(key, long.MaxValue, now))
        {
            throw new PropertyViolation(Property.Expiry, $"{key} is removed at {index} as expired, before its time can have passed");
        }

        reference.End(configuration.Find(key.RoutingKey)!.Shard, key, now);
    }

    private static Command? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return CommandCodec.Decode(bytes);
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    private void Applied(Command command, KvReply reply, LogIndex index, TimeSpan now)
    {
        var id = IdOf(command.Stamp);
        if (_done.TryGetValue(id, out var first))
        {
            var unopened = command.Stamp.OpenedAt == SessionStamp.Unknown || command.Stamp.Name is not null;
            var refusedNow = (unopened && reply is Rejected { Reason: RejectReason.SessionInFuture }) || reply is Busy or KeyLocked or WrongShard or Rejected { Reason: RejectReason.SessionWindow or RejectReason.SessionExpired };

            // Whoever finishes a transaction does so under its sender's id, also after that is forgotten. There is nothing left to do then.
            var isOver = command.Request is TransactionStep { Kind: StepKind.Resolve } && reply is StepDone { Number: (long)Decision.None };
            isOver |= IsTooLate(command, reply);
            Must(refusedNow || isOver || reply == first.Reply, command, $"is answered {first.Reply} at {first.At} and {reply} at {index}");
            return;
        }

        if (IsTooLate(command, reply)
            || (command.Request is TransactionStep { Kind: StepKind.Commit, IsAttempt: true }
                && reply is StepDone { Value.IsEmpty: true }))
        {
            // An aborted attempt is no answer to its transaction: the next attempt has the same stamp.
            return;
        }

        if (command.Request.Holding is { } holding && reply is Done or NotFound or BatchDone)
        {
            _locks.Done(command.Request, holding, index);
        }

        if (reply is LockHeld or LockTaken or LockLost or LockReleased)
        {
            _locks.Applied(command.Request, reply, _asked.TryGetValue(id, out var sent) ? sent : now, now);
            _done.Add(id, (index, reply));
        }
        else if (reply is StepDone step)
        {
            _transactions.Applied((KvWrite)command.Request, step, configuration.Find(command.Request.Key.RoutingKey)!.Shard, index, now);
            _done.Add(id, (index, reply));
        }
        else if (command.Request is TransactionStep refused && reply.Mark is { } mark && mark.Revision.Value > reference.Revision(mark.Shard))
        {
            // Refused as it is, it has found that the time of its key had passed.
            reference.End(mark.Shard, refused.Key, now);
        }
        else if (reply is Done or NotFound or Replaced or ConditionFailed or Counted or BatchDone or Rejected { Reason: RejectReason.NotANumber or RejectReason.NumberRange })
        {
            var shard = configuration.Find(command.Request.Key.RoutingKey)!.Shard;
            var expected = reference.Write(shard, command.Request, now, _asked.TryGetValue(id, out var asked) ? asked : null, reply);
            Must(reply == expected, command, $"is answered {reply} at {index} instead of {expected}");
            _done.Add(id, (index, reply));
        }
    }

    /// <summary>A shard has turned a step of a parallel commit away, and has not kept that answer.</summary>
    private static bool IsTooLate(Command command, KvReply reply) =>
        command.Request is TransactionStep { Kind: StepKind.Resolve, Decision: not Decision.Abort }
        && reply is StepDone { Number: (long)Decision.Abort };

    /// <summary>A client's request for many keys has one number in all of their shards.</summary>
    private static (SessionId, long, SessionId?) IdOf(SessionStamp stamp) => (stamp.Session, stamp.Sequence, stamp.Name);

    private static void Must(bool condition, Command command, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(
                Property.AtMostOnce, $"sequence {command.Stamp.Sequence} of session {command.Stamp.Session}, {command.Request}, {sentence}");
        }
    }
}
