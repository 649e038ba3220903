using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.HandOff;
using ShardedKv.Actors.Integrity;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Scrubs;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Transactions;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Replicas;

/// <summary>Applies committed entries to the group's store in log order, and replies to the clients that wait for them.
/// It runs on the disk threads, so that a slow store does not delay Raft.</summary>
/// <remarks>This actor also swaps in snapshots, so a swap never overlaps with applying an entry. After the store has
/// refused an entry, it applies no more.</remarks>
/// <param name="replica">The replica's actor, which is told of the store's progress and failures.</param>
/// <param name="node">The node's actor, which is told of each new state of the meta group, and of the recorded hashes
/// of the store.</param>
internal sealed class ApplierActor(ReplicaSpec spec, GroupStore store, IActorRef replica, IActorRef node)
    : UntypedActor, IWithTimers
{
    private readonly RecountReader _recounts = new(store);
    private readonly HeldReads<Caller> _heldReads = new();
    private MetaState? _meta = store.Meta;
    private StateNotes _notes = null!;
    private KeyReader _reads = null!;
    private bool _hasFailed;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _notes = new StateNotes(spec.Group, spec.Replica, spec.Clock, node, Timers, store.Machine);
        _reads = new KeyReader(spec, store, replica, Self, Context.GetLogger());
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ApplyEntry<Caller> or ApplyEntries or SwapStoreTo or RecountStep when _hasFailed:
                // Entries that follow a failed one must not be applied, because that would leave a gap.
                break;
            case ApplyEntry<Caller> work:
                Apply(work, isLast: true);
                break;
            case ApplyEntries { Entries: var entries }:
                for (var i = 0; i < entries.Count && !_hasFailed; i++)
                {
                    Apply(entries[i], isLast: i == entries.Count - 1);
                }

                break;
            case HoldWatches hold:
                foreach (var read in hold.Reads)
                {
                    _heldReads.Hold(read.Origin, read.Request, spec.Clock.Now);
                }

                AnswerHeldReads();
                break;
            case StateNotes.SilenceDue:
                _notes.Due(store.Machine);
                break;
            case SwapStoreTo swap:
                Swap(swap);
                break;
            case RecountStep step:
                Sender.Tell(_recounts.Take(step));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <param name="isLast">False if another entry follows at once. Only the last index is reported to the
    /// replica.</param>
    private void Apply(ApplyEntry<Caller> work, bool isLast)
    {
        ImmutableArray<ApplyResult> results;
        try
        {
            results = store.Machine.ApplyEntry(work.Entry);
        }
        catch (Exception refused) when (refused is StoreException or CoreFormatException)
        {
            // If the exception escaped, it would stop the replica before the store reports its failure. It would then
            // count as a bug, and the replica would stay down.
            _hasFailed = true;
            replica.Tell(new StoreEvent.Failed(StoreFailures.EndOf(refused), ResourceShortage.Describe(refused)));
            return;
        }

        // The scope covers only this entry, so that no reply waits for the next one, which may block on the disk.
        using var stretch = RequestThreads.Begin();
        _notes.Applied(store.Machine);
        var (read, written) = store.Shards?.LastRows ?? default;
        spec.Counters.EntriesApplied.Add();
        spec.Counters.RowsRead.Add(read);
        spec.Counters.RowsWritten.Add(written);
        TellMeta();
        if (!work.Tags.IsEmpty)
        {
            Answer(work, results);
        }

        AnswerHeldReads();
        if (isLast)
        {
            replica.Tell(new AppliedUpTo(work.Entry.Index));
        }
    }

    // The swap runs here, between two entries, so that nothing is applied during it and the replica's actor is not
    // blocked.
    private void Swap(SwapStoreTo swap)
    {
        var news = store.SwapTo(swap.Snapshot, swap.Path);
        if (news is StoreEvent.Swapped)
        {
            _notes.Swapped(store.Machine);
            TellMeta();
            AnswerHeldReads();
        }

        replica.Tell(news);
    }

    private void AnswerHeldReads()
    {
        if (store.Shards is { } shards && _heldReads.TakeReady(shards, spec.Clock.Now) is { IsEmpty: false } ready)
        {
            _reads.Read(new ReadKeys<Caller>(ready, Lease: null));
        }
    }

    private void TellMeta()
    {
        if (store.Meta is { } meta && !ReferenceEquals(meta, _meta))
        {
            _meta = meta;
            node.Tell(meta);
        }
    }

    private void Answer(ApplyEntry<Caller> work, ImmutableArray<ApplyResult> results)
    {
        var (callers, hasWritten) = (default(CallerReplies), false);
        foreach (var result in results)
        {
            if (result.Reply is HandOffReply handOff)
            {
                replica.Tell(new HandOffApplied(work.Tags[result.Position], handOff));
            }
            else if (result.Reply is KvReply && work.Origins[result.Position].Actor is null)
            {
                // The state machine could not decode one of the group's own commands.
                replica.Tell(
                    new HandOffApplied(work.Tags[result.Position], new HandOffRefused(HandOffRefusal.Malformed)));
            }
            else if (result.Reply is KvReply reply && work.Origins[result.Position] is { Actor: not null } waiting)
            {
                callers.Add(waiting, reply);
                hasWritten = hasWritten || MayHaveChangedKeys(reply);
                if (reply is KeyLocked)
                {
                    replica.Tell(new FoundLocked(waiting));
                }
            }
        }

        callers.Send();
        if (hasWritten)
        {
            spec.Counters.WrittenAt = spec.Clock.Wall;
        }
    }

    /// <summary>Excludes the replies of locks and watches, which keep writing even in a cluster that is otherwise
    /// unused, and of writes that were refused.</summary>
    private static bool MayHaveChangedKeys(KvReply reply) => reply is not (Watched or Compacted or LockHeld or LockTaken
        or LockLost or LockReleased or KeyLocked or ConditionFailed or Rejected or WrongShard or Busy);
}
