using Akka.Actor;

namespace ShardedKv.Actors.Snapshots;

/// <summary>Counts the snapshots that a node is fetching, so that they can share one window.</summary>
internal sealed class RunningFetches : IExtension
{
    private int _count;
    private long _chunks;

    public int Count => Volatile.Read(ref _count);

    /// <summary>How many chunks all fetches have taken so far.</summary>
    public long Chunks => Volatile.Read(ref _chunks);

    public static RunningFetches Of(ActorSystem system) => system.WithExtension<RunningFetches, Provider>();

    public void Began() => Interlocked.Increment(ref _count);

    public void TookChunk() => Interlocked.Increment(ref _chunks);

    public void Ended() => Interlocked.Decrement(ref _count);

    private sealed class Provider : ExtensionIdProvider<RunningFetches>
    {
        public override RunningFetches CreateExtension(ExtendedActorSystem system) => new();
    }
}
