using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Nodes;

/// <summary>A shell's applier: entries in their order, after a while; and its store, which syncs when it pleases.</summary>
/// <param name="reads">Waits for changes.</param>
internal sealed class Applier(ReplicaContext context, KeyReader reads)
{
    private readonly Queue<ApplyEntry<Caller>> _waiting = [];
    private bool _isBusy;
    private bool _hasFailed;
    private bool _syncs;

    public void Add(ApplyEntry<Caller> apply)
    {
        // What was handed out behind a failed write must not be applied over the gap.
        if (!_hasFailed)
        {
            _waiting.Enqueue(apply);
            Next();
        }
    }

    private void Next()
    {
        while (!_isBusy && !context.IsOver && _waiting.Count > 0)
        {
            if (context.World.Disk.ApplyMax == TimeSpan.Zero)
            {
                Do(_waiting.Dequeue());
                continue;
            }

            _isBusy = true;
            context.After(context.Random.UpTo(context.World.Disk.ApplyMax), () =>
            {
                _isBusy = false;
                Do(_waiting.Dequeue());
                Next();
            });
        }
    }

    /// <summary>The process may die before the store's write, after it, and before each answer.</summary>
    private void Do(ApplyEntry<Caller> apply)
    {
        if (context.Random.Rare(context.World.Disk.StoreErrorsPerTenThousand))
        {
            _hasFailed = true;
            _waiting.Clear();
            context.Replica.Failed(StopCause.StoreRefused, "the store's write failed");
            return;
        }

        var results = context.AnyMachine.ApplyEntry(apply.Entry);
        context.Trace.Line(context.Who, $"applies {apply.Entry}");
        context.Checks.Applied(context.Disk, apply.Entry, results, context.AnyMachine);
        ScheduleSync();
        Answer(apply, results);
        if (context.Node.Lives())
        {
            reads.TellWatches();
            context.Replica.Applied(
                apply.Entry.Index, context.Shards?.HandOffs, (context.AnyMachine as MetaGroupMachine)?.State);
        }
    }

    private void Answer(ApplyEntry<Caller> apply, ImmutableArray<ApplyResult> results)
    {
        Invariant.Holds(apply.Tags.IsEmpty || apply.Tags.Length == results.Length, "a tag for each command");
        for (var place = 0; place < apply.Tags.Length && context.Node.Lives(); place++)
        {
            if (results[place].Reply is HandOffReply handOff)
            {
                context.Replica.HandOffApplied(apply.Tags[place], handOff);
            }
            else if (apply.Origins[place]?.Packet is RequestPacket origin && results[place].Reply is KvReply reply)
            {
                context.Checks.Acknowledged(context.Disk.Group, apply.Entry.Index);
                context.Trace.Line(context.Who, $"answers {origin.Correlation} of region {origin.Region}: {MessageText.Of(reply)}");
                context.World.Send(context.Node, origin.Region, Replies.To(origin, reply));
                if (reply is KeyLocked && !context.IsOver)
                {
                    context.Replica.FoundLocked(apply.Origins[place]!);
                }
            }
        }
    }

    private void ScheduleSync()
    {
        if (!_syncs)
        {
            _syncs = true;
            context.After(context.Random.UpTo(context.World.Disk.StoreLag), Sync);
        }
    }

    private void Sync()
    {
        _syncs = false;
        var store = context.Disk.Store;
        if (store.Unsynced > 0)
        {
            store.Sync(1 + context.Random.Next(store.Unsynced));
            context.Replica.StoreDurable(store.Durable.Index);
            CheckLogBound();
        }

        if (store.Unsynced > 0)
        {
            ScheduleSync();
        }
    }

    private void CheckLogBound()
    {
        var (disk, status) = (context.Disk, context.Replica.Status);
        if (context.World.Scenario is { ReadOnly: not null, Driver.Compaction: { } limits }
            && status.Role == ReplicaRole.Leader && !_hasFailed && context.Checks.AreOn)
        {
            var durable = LogIndex.Min(disk.Store.Durable.Index, status.Applied);
            ReadOnlyCheck.Compacted(disk, status.LogStart.Index, durable, limits, context.Checks.Log(disk.Group));
        }
    }
}
