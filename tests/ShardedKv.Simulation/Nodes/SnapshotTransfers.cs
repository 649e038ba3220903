using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Simulation.Disks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Pins and serves a replica's snapshots, fetches, stages and swaps in others': all that <see cref="SnapshotServer{TOrigin}"/> and <see cref="SnapshotFetch"/> need done.</summary>
internal sealed class SnapshotTransfers(ReplicaContext context, KeyReader reads)
{
    private static readonly FetchOptions Options = new() { WindowChunks = 3, Retry = TimeSpan.FromMilliseconds(500), TriesMax = 6, DamagedMax = 8 };

    private readonly Dictionary<SnapshotId, SimulatedStore> _pinned = [];
    private readonly SnapshotServer<int> _server = new();
    private bool _serves;
    private SnapshotFetch? _fetch;
    private SnapshotReference? _fetched;
    private List<KeyValuePair<byte[], ReadOnlyMemory<byte>>> _rows = [];
    private (SnapshotId Id, SimulatedStore Store)? _staged;

    public void Make(SnapshotId id) => context.Later(() =>
    {
        if (Fails())
        {
            context.Replica.SnapshotNotMade(id);
            return;
        }

        var pinned = context.Disk.Store.Copy();
        _pinned.Add(id, pinned);
        _server.Made(id, SnapshotFile.Chunks(pinned));
        context.Replica.SnapshotMade(id, pinned.Applied);
    });

    public void Drop(SnapshotId id)
    {
        _pinned.Remove(id);
        _server.Drop(id);
    }

    public void Fetch(SnapshotReference snapshot)
    {
        context.Trace.Line(context.Who, $"fetches {snapshot}");
        (_fetched, _rows, _fetch) = (snapshot, [], new SnapshotFetch(Options));
        CarryOut(_fetch.Start());
        RetryLater(_fetch);
    }

    public void Receive(SnapshotPacket packet)
    {
        if (packet.Step is SnapshotStep.AskManifest or SnapshotStep.AskChunks)
        {
            _server.Enqueue(packet.Node, packet.By, packet.Id, packet.Step);
            ServeSoon();
        }
        else if (_fetch is not null && packet.Id == _fetched!.Id && packet.By == _fetched.Source)
        {
            CarryOut(_fetch.Receive(packet.Step));
        }
    }

    /// <summary>The process may die with the new store in place and the life not told.</summary>
    public void Swap(SnapshotReference snapshot) => context.Later(() =>
    {
        Invariant.Holds(_staged?.Id == snapshot.Id, "what is swapped in was staged");
        var staged = _staged!.Value.Store;
        _staged = null;
        if (Fails())
        {
            context.Replica.SnapshotFailed(snapshot.Id);
            return;
        }

        context.Disk.Store.BecomeCopyOf(staged);
        context.Checks.Jumped(context.Disk);
        if (context.Node.Lives())
        {
            context.ReloadMachine();
            reads.TellWatches();
            context.Replica.StoreSwapped(snapshot.Id, context.Shards?.HandOffs);
        }
    });

    /// <summary>Only while there are faults: of a large snapshot too many chunks would be damaged for ever.</summary>
    private bool Fails() => context.World.TakesLoad && context.Random.Chance(context.World.Scenario.SnapshotFailPercent);

    /// <summary>One answer after the other; a bit of it may be flipped on its way.</summary>
    private void ServeSoon()
    {
        if (_serves || !_server.HasQuestions)
        {
            return;
        }

        _serves = true;
        context.After(context.Random.UpTo(TimeSpan.FromMilliseconds(2)), () =>
        {
            _serves = false;
            if (_server.TryNext(out var question, out var isThere))
            {
                Send(question.Origin, question.From, question.Id, isThere ? Read(_pinned[question.Id], question.Next) : SnapshotStep.Gone.Instance);
            }

            ServeSoon();
        });
    }

    private SnapshotStep Read(SimulatedStore store, int? chunk)
    {
        var bytes = chunk is { } next ? SnapshotFile.Chunk(store, next) : SnapshotFile.Manifest(store);
        bytes[^1] ^= (byte)(Fails() ? 1 : 0);
        return chunk is { } number ? new SnapshotStep.Chunk(number, bytes) : new SnapshotStep.Manifest(bytes);
    }

    private void RetryLater(SnapshotFetch fetch) => context.After(Options.Retry, () =>
    {
        if (_fetch == fetch)
        {
            CarryOut(fetch.CheckTimeout());
            RetryLater(fetch);
        }
    });

    private void CarryOut(FetchEffect? effect)
    {
        while (effect is not null)
        {
            effect = Do(effect, _fetched!);
        }
    }

    private FetchEffect? Do(FetchEffect effect, SnapshotReference snapshot)
    {
        switch (effect)
        {
            case FetchEffect.Ask ask:
                if (context.NodeOf(snapshot.Source) is { } source)
                {
                    Send(source.Number, snapshot.Source, snapshot.Id, ask.Question);
                }

                return null;
            case FetchEffect.Begin begin:
                return SnapshotFile.ReadManifest(begin.Manifest) is { } chunks ? _fetch!.Begun(chunks) : _fetch!.Damaged("its manifest");
            case FetchEffect.Add add:
                if (SnapshotFile.ReadChunk(add.Record) is not { } rows)
                {
                    return _fetch!.Damaged($"chunk {add.Number}");
                }

                _rows.AddRange(rows);
                return _fetch!.Added();
            case FetchEffect.Finish:
                _fetch = null;
                var staged = SimulatedStore.Of(snapshot.Position, _rows);
                context.Later(() =>
                {
                    _staged = (snapshot.Id, staged);
                    context.Replica.SnapshotStaged(snapshot.Id);
                });
                return null;
            case FetchEffect.Fail failed:
                _fetch = null;
                context.Trace.Line(context.Who, $"could not fetch {snapshot}: {failed.Reason}");
                context.Replica.SnapshotFailed(snapshot.Id);
                return null;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    private void Send(int node, ReplicaId to, SnapshotId id, SnapshotStep step) => context.World.Send(
        context.Node, node, new SnapshotPacket(context.Disk.Group, context.Node.Number, context.Disk.Replica, to, id, step));
}
