using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// A node's subscription to one shard's changes. It caches the most recent changes for all local clients that watch the
/// shard.
/// </summary>
/// <remarks>
/// The cache holds every change that watchers can see after <see cref="Since"/>, up to and including <see cref="Tip"/>.
/// <see cref="ShardFeeds{TClient}"/> sends the feed's requests and passes in the replies.
/// </remarks>
/// <param name="from">The feed begins with the change after this revision.</param>
/// <param name="shards">The number of shards in the cluster.</param>
internal sealed class ShardFeed(ShardAssignment shard, Revision from, int shards)
{
    /// <summary>
    /// The size limit of the cache, which counts keys, values and an overhead for each change. Older changes must be
    /// fetched from the shard.
    /// </summary>
    private const int RecentBytesMax = 256 * 1024;

    /// <summary>The size limit for the caches of all shards together.</summary>
    private const int AllRecentBytesMax = 16 * 1024 * 1024;

    private const int ChangeBytes = 64;

    /// <summary>The cached changes, in revision order. The first <see cref="_dropped"/> slots are empty.</summary>
    private readonly List<KeyChange> _recent = [];

    private int _dropped;
    private int _bytes;

    public ShardAssignment Assignment => shard;

    public ShardId Shard => shard.Shard;

    /// <summary>The keys whose changes it fetches.</summary>
    public KeyRange Range { get; init; } = KeyRange.All;

    /// <summary>The poll for the changes after <see cref="Tip"/>.</summary>
    public PollChanges NextPoll =>
        new(Range, shard.Range, SessionToken.Empty.With(KvReply.MarkOf(Shard, Tip))) { WantsPersistence = true };

    /// <summary>The request that asks the leader for the shard's revision.</summary>
    public ProbeShard Probe => new(KeyRange.All, shard.Range);

    public FeedContact Contact { get; } = new();

    /// <summary>Callbacks that run when the feed is next confirmed to be up to date.</summary>
    public Queue<Action<MonotonicTime>> WhenConfirmed { get; } = [];

    /// <summary>Callbacks that run when the shard next reports its revision, or turns out to be unreachable.</summary>
    public Queue<Action<MonotonicTime>> WhenRevisionKnown { get; } = [];

    /// <summary>The highest revision that the shard itself has named. <see cref="Tip"/> can be higher, because a feed
    /// begins at its first client's token.</summary>
    public Revision Reached { get; set; }

    /// <summary>The number of the last probe that the leader answered, and whether the answer had a revision.</summary>
    public (long Number, bool HasRevision) LastProbe { get; set; }

    /// <summary>All changes up to this revision have arrived.</summary>
    public Revision Tip { get; private set; } = from;

    /// <summary>All changes after this revision are still in memory.</summary>
    public Revision Since { get; private set; } = from;

    /// <summary>The approximate growth of the shard's change history since watchers last got a new token.</summary>
    public long BytesSinceTokens { get; set; }

    /// <summary>When watchers may next be sent a new token before their deadlines.</summary>
    public long NextTokensAt { get; set; }

    /// <summary>When to send the next <c>KeepChanges</c>, which tells the shard to go on keeping its change history.
    /// Null while a renewal is in flight.</summary>
    public long? RenewAt { get; set; } = long.MinValue;

    /// <summary>
    /// Whether the last renewal of the shard's change history failed, as it does when disks are full.
    /// </summary>
    public bool IsRenewalRefused { get; set; }

    /// <summary>Resends the outstanding poll, to the leader if that is known by now.</summary>
    public Action? Resend { get; set; }

    /// <summary>Resends the newest probe if it is unanswered and was last sent no later than the given time.</summary>
    public Action<long>? RepeatProbe { get; set; }

    /// <summary>When the outstanding poll was last sent.</summary>
    public MonotonicTime PolledAt { get; set; }

    /// <summary>When a client last watched the shard.</summary>
    public MonotonicTime WantedAt { get; set; }

    /// <summary>The latest deadline of any watch whose keys do not belong to Akka.Persistence. Polling goes on for a
    /// while after it, whereas a feed that only Akka.Persistence watches may pause when nobody waits for it.</summary>
    public long OrdinaryUntil { get; set; } = long.MinValue;

    /// <summary>
    /// Whether polling is paused. It resumes when a client arrives, or a probe finds the feed behind.
    /// </summary>
    public bool IsPaused { get; set; }

    /// <summary>Adds a poll's changes to the cache, evicts the oldest ones, and advances <see cref="Tip"/>.</summary>
    /// <param name="told">The reply to <see cref="NextPoll"/>.</param>
    /// <returns>The changes that are new.</returns>
    public ImmutableArray<KeyChange> Append(Watched told, ClusterId cluster)
    {
        ImmutableArray<KeyChange> news = [.. InCluster(told.Changes.Where(change => change.Revision > Tip), cluster)];
        foreach (var change in news)
        {
            _recent.Add(change);
            _bytes += SizeOf(change);
            BytesSinceTokens += KeptBytesOf(change);
        }

        while (_bytes > Math.Min(RecentBytesMax, AllRecentBytesMax / shards))
        {
            var gone = _recent[_dropped];
            _recent[_dropped++] = default;
            _bytes -= SizeOf(gone);
            Since = gone.Revision;
        }

        if (_dropped > _recent.Count / 2)
        {
            _recent.RemoveRange(0, _dropped);
            _dropped = 0;
        }

        // Changes that no watcher sees, those of locks and of the parts of large values, fill the history too.
        var tip = told.Mark is { } mark && mark.Revision > Tip ? mark.Revision : Tip;
        BytesSinceTokens += (tip.Value - Tip.Value) * ChangeBytes;
        Tip = tip;
        return news;
    }

    /// <summary>Returns the cached changes after a revision.</summary>
    /// <param name="position">A revision that is not below <see cref="Since"/>.</param>
    public IEnumerable<KeyChange> After(Revision position)
    {
        // Most watchers lack only the last few changes.
        var first = _recent.Count;
        while (first > _dropped && _recent[first - 1].Revision > position)
        {
            first--;
        }

        return _recent[first..];
    }

    /// <summary>Adds the cluster's ID to the changes' marks. Replicas leave it out, but clients need it.</summary>
    public static IEnumerable<KeyChange> InCluster(IEnumerable<KeyChange> changes, ClusterId cluster) =>
        changes.Select(change => change with { At = change.At with { Cluster = cluster } });

    private static int SizeOf(in KeyChange change) =>
        ChangeBytes + change.Key.Memory.Length + change.Value.GetValueOrDefault().Length;

    private static int KeptBytesOf(in KeyChange change) =>
        change.Key.Memory.Length + (change.Value is { Length: <= KeyChange.ValueBytesMax } value ? value.Length : 0);
}
