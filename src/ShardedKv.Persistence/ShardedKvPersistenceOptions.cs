using Akka.Persistence.Hosting;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence;

/// <summary>The options of <see cref="ShardedKvPersistenceHosting.WithShardedKvPersistence"/>. A null value leaves the
/// setting in <c>akka.persistence.sharded-kv</c> as it is.</summary>
public sealed class ShardedKvPersistenceOptions
{
    /// <summary>Whether persistent actors that name no plugin use these. The default is true.</summary>
    public bool IsDefaultPlugin { get; set; } = true;

    /// <summary>Separates this application's journal from others in the same store.</summary>
    public string? Name { get; set; }

    /// <summary>The number of partitions, from 1 to 256. It cannot be changed once the journal has been used.</summary>
    public int? Partitions { get; set; }

    /// <summary>How long a write or a read waits for the store before it fails.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>A store to use instead of the actor system's own node or client node, such as a test's.</summary>
    public IKvStore? Store { get; set; }

    /// <summary>Adds event adapters or a health check to the journal.</summary>
    public Action<AkkaPersistenceJournalBuilder>? Journal { get; set; }

    /// <summary>Adds a health check to the snapshot store.</summary>
    public Action<AkkaPersistenceSnapshotBuilder>? Snapshots { get; set; }
}
