using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Replicas;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Exports;

/// <summary>A replica's answer when it is asked for a shard as it is.</summary>
/// <param name="Configuration">Of two replicas that both have the shard, the higher number has the newer copy.</param>
/// <param name="Ready">Null if it does not have the shard.</param>
internal sealed record AsIsOffer(ConfigNumber Configuration, ExportAnswer.Ready? Ready)
    : INoSerializationVerificationNeeded;

/// <summary>Exports what one replica has, without a majority.</summary>
/// <remarks>A replica that has restarted applies its log only once a leader says how far that is committed. Until then
/// the log may have the only copy of acknowledged writes. So they are applied in memory, and the store stays as it is.
/// </remarks>
internal sealed class AsIsExports(ReplicaSpec spec, GroupStore store) : IDisposable
{
    /// <summary>A backup asks for one shard after the other, so the applied log is kept for a while.</summary>
    private const long KeepMilliseconds = 10_000;

    private readonly Lock _gate = new();
    private volatile Copy? _copy;
    private long _usedAt;
    private bool _isClosed;

    /// <param name="unapplied">The entries that the store may lack.</param>
    public void Answer(ConfirmExport export, ImmutableArray<Entry> unapplied, IActorRef asker) => spec.OnScan(() =>
    {
        try
        {
            lock (_gate)
            {
                var machine = CopyWith(unapplied)?.Machine;
                var ready = new ExportAnswer.Ready(() => Open(export, unapplied));
                var hasShard = machine?.HandOffs.Serving.Contains(export.Shard) == true;
                asker.Tell(new AsIsOffer(machine?.ConfigurationAt ?? default, hasShard ? ready : null));
            }
        }
        catch (Exception failure)
        {
            asker.Tell(new Akka.Actor.Status.Failure(failure));
        }
    });

    /// <summary>At each of the replica's ticks.</summary>
    public void Tick()
    {
        if (_copy is not null && spec.Clock.Now.Milliseconds - Volatile.Read(ref _usedAt) > KeepMilliseconds
            && _gate.TryEnter())
        {
            Release();
            _gate.Exit();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            Release();
        }
    }

    private OpenExport? Open(ConfirmExport export, ImmutableArray<Entry> unapplied)
    {
        lock (_gate)
        {
            return CopyWith(unapplied) is { } copy
                && copy.Machine.Export(export.Shard, export.Cluster, copy.Rows) is { } rows
                ? OpenExport.Within(spec.DiskSpace, rows, copy.Held.Share(), store.Files.Export())
                : null;
        }
    }

    /// <returns>Null once the replica has stopped.</returns>
    private Copy? CopyWith(ImmutableArray<Entry> unapplied)
    {
        Volatile.Write(ref _usedAt, spec.Clock.Now.Milliseconds);
        if (_isClosed || (unapplied is [.., var last] && _copy?.Rows.Applied == last.Position))
        {
            return _copy;
        }

        Release();
        var held = store.HoldLong();
        try
        {
            var rows = new OverlayStore(held.Snapshot);
            var machine = new ShardGroupMachine(spec.Group, rows);
            foreach (var entry in unapplied)
            {
                machine.ApplyEntry(entry);
            }

            return _copy = new Copy(held, rows, machine);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    private void Release()
    {
        _copy?.Held.Dispose();
        _copy = null;
    }

    private sealed record Copy(HeldStore Held, OverlayStore Rows, ShardGroupMachine Machine);
}
