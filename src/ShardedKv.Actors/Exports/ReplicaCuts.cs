using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Replicas;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Cuts;

namespace ShardedKv.Actors.Exports;

/// <summary>Keeps a replica's snapshots for cuts, and exports shards from them. The work is done beside the replica,
/// because it reads the store.</summary>
internal sealed class ReplicaCuts(ReplicaSpec spec, GroupStore store, ILoggingAdapter log) : IDisposable
{
    private const long SweepMilliseconds = 1_000;

    private readonly Lock _gate = new();
    private readonly CutPins<HeldStore> _pins = new(spec.Group, spec.Replica, store.HoldLong);
    private volatile bool _hasPins;
    private bool _isClosed;
    private long _sweptAt;

    public void Serve(ServeCut<Caller> cut) => spec.OnDisk(() =>
    {
        var callers = default(CallerReplies);
        callers.Add(cut.Origin, AnswerOf(cut.Step));
        callers.Send();
    });

    public void Answer(CutExport export, IActorRef asker) => spec.OnDisk(() =>
    {
        lock (_gate)
        {
            asker.Tell(
                _pins.Use(export.Cut, export.Shard, spec.Clock.Now) is null
                    ? new ExportAnswer.CutGone()
                    : new ExportAnswer.Ready(() => Open(export))
                    {
                        Sent = () => Sent(export),
                        Hold = () => Hold(export),
                    },
                ActorRefs.NoSender);
        }
    });

    /// <summary>At each of the replica's ticks.</summary>
    public void Tick()
    {
        if (_hasPins && spec.Clock.Now is var now && now.Milliseconds - _sweptAt >= SweepMilliseconds)
        {
            _sweptAt = now.Milliseconds;
            spec.OnDisk(() =>
            {
                lock (_gate)
                {
                    _pins.Sweep(now);
                    _hasPins = !_pins.IsEmpty;
                }
            });
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            _pins.Dispose();
        }
    }

    private CutAnswer AnswerOf(CutStep step)
    {
        lock (_gate)
        {
            try
            {
                _hasPins = true;
                return _isClosed ? CutAnswer.Failed : _pins.Serve(step, spec.Clock.Now);
            }
            catch (Exception failed)
            {
                log.Error(failed, "Group {0}: reading the store for a backup failed", spec.Group);
                return CutAnswer.Failed;
            }
        }
    }

    private OpenExport? Open(CutExport export) => Share(export) is var (held, decisions)
        ? store.OpenExport(held, export.Shard, export.Cluster, decisions, spec.DiskSpace)
        : null;

    private HeldExport? Hold(CutExport export)
    {
        if (Share(export) is not var (held, decisions))
        {
            return null;
        }

        ShardExport? rows = null;
        try
        {
            rows = held.Generation.Shards?.Export(export.Shard, export.Cluster, held.Snapshot, decisions);
            return rows is null ? null : new HeldExport(rows, held);
        }
        finally
        {
            if (rows is null)
            {
                held.Dispose();
            }
        }
    }

    private (HeldStore Store, ImmutableArray<CutDecision> Decisions)? Share(CutExport export)
    {
        lock (_gate)
        {
            return _pins.Use(export.Cut, export.Shard, spec.Clock.Now) is var (pinned, decisions)
                ? (pinned.Share(), decisions)
                : null;
        }
    }

    private void Sent(CutExport export)
    {
        lock (_gate)
        {
            _pins.Sent(export.Cut, export.Shard, spec.Clock.Now);
        }
    }
}
