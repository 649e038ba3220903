using Akka.Event;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Actors.Snapshots;

/// <summary>To a replica from those who work for it: answers to what its life asked of its store and of snapshots.</summary>
internal abstract record StoreEvent : IDeadLetterSuppression
{
    private StoreEvent()
    {
    }

    internal sealed record Durable(LogIndex Index) : StoreEvent;

    internal sealed record Failed(StopCause End, string Reason) : StoreEvent;

    internal sealed record SnapshotMade(SnapshotId Id, LogPosition Position) : StoreEvent;

    internal sealed record SnapshotNotMade(SnapshotId Id, string Reason, bool LacksSpace = false) : StoreEvent;

    /// <param name="Path">Of the staged store.</param>
    internal sealed record Staged(SnapshotId Id, string Path) : StoreEvent;

    internal sealed record NotInstalled(SnapshotId Id, string Reason, bool LacksSpace = false) : StoreEvent
    {
        /// <summary>The snapshot was a RocksDB checkpoint, which this node cannot use.</summary>
        public bool NeedsRows { get; init; }
    }

    internal sealed record Swapped(SnapshotId Id) : StoreEvent;
}
