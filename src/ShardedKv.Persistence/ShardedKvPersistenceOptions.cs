using Akka.Persistence.Hosting;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence;

/// <summary>The options of <see cref="ShardedKvPersistenceHosting.WithShardedKvPersistence"/>. A null value leaves the
/// setting in <c>akka.persistence.sharded-kv</c> as it is. A separate journal inherits it from the first.</summary>
public sealed class ShardedKvPersistenceOptions
{
    /// <summary>Whether persistent actors that name no plugin use these. The default is true. A call that adds a
    /// separate journal must set it to false.</summary>
    public bool IsDefaultPlugin { get; set; } = true;

    /// <summary>Separates this journal from others in the same store, whether of this application or of another.
    /// </summary>
    public string? Name { get; set; }

    /// <summary>
    /// Lets a separate journal open one that was not created as a separate journal, such as another application's.
    /// Without it that is refused, because it may hold the events that the first journal's actors need. The first
    /// journal opens any journal of its name.
    /// </summary>
    /// <remarks>
    /// A refusal makes the host fail to start. The start waits up to 5 s for the store to make this check. If the store
    /// answers later, all recoveries, writes and queries of that journal fail instead.
    /// </remarks>
    public bool OpensExistingJournal { get; set; }

    /// <summary>The number of partitions, from 1 to 256. It cannot be changed once the journal has been used.</summary>
    public int? Partitions { get; set; }

    /// <summary>How long a write or a read waits for the store before it fails.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>Whether events that actors delete are kept for later rebuilds of projections. Otherwise they are kept
    /// only until the projections have handled them. The journal stores this choice for all members.</summary>
    public bool? KeepsDeletedEvents { get; set; }

    /// <summary>The most bytes of deleted events that the journal keeps. The journal stores it for all members, and
    /// begins with 1 GiB.</summary>
    public long? KeptBytesMax { get; set; }

    /// <summary>A store to use instead of the actor system's own node or client node, such as a test's.</summary>
    public IKvStore? Store { get; set; }

    /// <summary>Adds event adapters or a health check to the journal.</summary>
    public Action<AkkaPersistenceJournalBuilder>? Journal { get; set; }

    /// <summary>Adds a health check to the snapshot store.</summary>
    public Action<AkkaPersistenceSnapshotBuilder>? Snapshots { get; set; }
}
