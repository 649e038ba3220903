using Akka.Actor;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Snapshots;

/// <summary>Counts the snapshots that a node is fetching, so that they can share one window, and measures them for
/// the node's report. Any thread may call it.</summary>
internal sealed class RunningFetches : IExtension
{
    private readonly Lock _gate = new();
    private readonly Transfers _transfers = new();
    private readonly FetchSpeed _speed = new();
    private int _count;
    private long _chunks;

    public int Count => Volatile.Read(ref _count);

    /// <summary>How many chunks all fetches have taken so far.</summary>
    public long Chunks => Volatile.Read(ref _chunks);

    private static long Now => Environment.TickCount64;

    public static RunningFetches Of(ActorSystem system) => system.WithExtension<RunningFetches, Provider>();

    public void Began() => Interlocked.Increment(ref _count);

    public void TookChunk() => Interlocked.Increment(ref _chunks);

    public void Ended() => Interlocked.Decrement(ref _count);

    /// <summary>Begins to measure a fetch whose size has become known.</summary>
    public Measured Measure(TransferRow row) => new(this, row);

    /// <returns>The running fetches, and the node's <see cref="FetchSpeed"/>.</returns>
    public (TransferReport? Running, double? MeanPerSecond) Report()
    {
        lock (_gate)
        {
            return (_transfers.Report(Now), _speed.PerSecond);
        }
    }

    /// <summary>One fetch, which is listed in the node's report until <see cref="End"/> is called, once.</summary>
    public sealed class Measured
    {
        private readonly RunningFetches _node;
        private readonly FetchSpeed? _speed;
        private TransferRow _row;

        public Measured(RunningFetches node, TransferRow row)
        {
            (_node, _row, _speed) = (node, row, row.TotalBytes >= FetchSpeed.SnapshotBytesMin ? node._speed : null);
            lock (_node._gate)
            {
                _node._transfers.Record(row, Now);
                _speed?.Began(Now);
            }
        }

        public void Took(long bytes)
        {
            _row = _row with { Bytes = _row.Bytes + bytes };
            lock (_node._gate)
            {
                _node._transfers.Record(_row, Now);
                _speed?.Took(bytes, Now);
            }
        }

        public void End(bool isComplete)
        {
            lock (_node._gate)
            {
                _node._transfers.Remove(row => ReferenceEquals(row, _row));
                _speed?.Ended(isComplete, Now);
            }
        }
    }

    private sealed class Provider : ExtensionIdProvider<RunningFetches>
    {
        public override RunningFetches CreateExtension(ExtendedActorSystem system) => new();
    }
}
