using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Failover;

/// <summary>A request that makes one shard reject all further writes of one writer.</summary>
/// <param name="Restarts">How often the router had been restarted when the request was made.</param>
internal sealed record Revocation(ReleaseLock Request, ShardId Shard, int Restarts);

/// <summary>Makes every shard reject the writes of dead members, and of this member's expired leases.</summary>
/// <remarks>
/// A lease cannot stop a write that was sent before a pause or a partition and arrives after it. A revocation goes
/// through the shard's log, so each such write is either applied before it or rejected. Every member sends its own
/// revocations, and uses a shard again as soon as that shard has answered. A group without a quorum therefore delays no
/// other group.
/// </remarks>
internal sealed class WriterRevocations
{
    /// <summary>
    /// The deadline of a revocation. It is long so that the router's backoff takes effect. Retries at a fixed rate
    /// could keep a slow group from ever answering.
    /// </summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Guid, int> shardsLeft = [];

    // The writers that each shard has yet to revoke. A shard has one request at a time, for the first of them.
    private readonly Dictionary<ShardId, Queue<Guid>> writers = [];
    private readonly Queue<ShardId> due = [];
    private Dictionary<ShardId, Key> keys = [];
    private int restarts;

    /// <inheritdoc cref="MemberLeaseState.Unrevoked"/>
    public ImmutableHashSet<ShardId> Unrevoked { get; private set; } = [];

    public bool IsPending(Guid writer) => shardsLeft.ContainsKey(writer);

    /// <summary>Queues the revocation of a writer in all shards.</summary>
    /// <param name="writer">A member's id, or one generation of it.</param>
    /// <param name="configuration">Any configuration of the cluster, since the shards' ranges never change.</param>
    public void Add(Guid writer, Configuration configuration)
    {
        keys = keys.Count == 0 ? KeysOf(configuration) : keys;
        if (shardsLeft.TryAdd(writer, keys.Count))
        {
            foreach (var shard in keys.Keys)
            {
                if (writers.TryAdd(shard, []))
                {
                    due.Enqueue(shard);
                    Unrevoked = Unrevoked.Add(shard);
                }

                writers[shard].Enqueue(writer);
            }
        }
    }

    /// <returns>A request whose reply has to be passed to <see cref="HandleReply"/>; null if none is to be sent now.
    /// </returns>
    public Revocation? Next() => due.TryDequeue(out var shard)
        ? new(new(keys[shard], new LockHolder(writers[shard].Peek())) { RevokesWriter = true }, shard, restarts)
        : null;

    /// <summary>Call when the router has restarted. It has lost its requests, so all of them are sent again.</summary>
    public void RouterRestarted()
    {
        restarts++;
        due.Clear();
        foreach (var shard in writers.Keys)
        {
            due.Enqueue(shard);
        }
    }

    public void HandleReply(Revocation revocation, KvReply reply)
    {
        if (revocation.Restarts != restarts)
        {
            return;
        }

        var shard = revocation.Shard;
        if (reply is LockLost && writers[shard].Dequeue() is var writer && --shardsLeft[writer] == 0)
        {
            shardsLeft.Remove(writer);
        }

        if (writers[shard].Count > 0)
        {
            due.Enqueue(shard);
        }
        else
        {
            writers.Remove(shard);
            Unrevoked = Unrevoked.Remove(shard);
        }
    }

    /// <summary>Finds one key in each shard. The keys serve only to route the revocations.</summary>
    private static Dictionary<ShardId, Key> KeysOf(Configuration configuration)
    {
        var keys = new Dictionary<ShardId, Key>();
        for (var number = 0; keys.Count < configuration.Shards.Length; number++)
        {
            var key = Key.FromText($"failover/{number}");
            keys.TryAdd(configuration.Find(RoutingKey.Of(key.Span))!.Shard, key);
        }

        return keys;
    }
}
