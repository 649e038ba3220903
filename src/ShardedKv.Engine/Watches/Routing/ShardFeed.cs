using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>What a node has heard of one shard's changes: the newest few, for everybody here who watches it.</summary>
/// <param name="from">The feed begins with the change after this revision.</param>
/// <param name="shards">How many the cluster has.</param>
internal sealed class ShardFeed(ShardAssignment shard, Revision from, int shards)
{
    /// <summary>Of keys and values, with some more for each change. Older changes are asked of the shard.</summary>
    private const int RecentBytesMax = 256 * 1024;

    /// <summary>The same for the feeds of all shards together.</summary>
    private const int AllRecentBytesMax = 16 * 1024 * 1024;

    private const int ChangeBytes = 64;

    /// <summary>In the order of their revisions. The first <see cref="_dropped"/> places are empty.</summary>
    private readonly List<KeyChange> _recent = [];

    private int _dropped;
    private int _bytes;

    public ShardAssignment Assignment => shard;

    public ShardId Shard => shard.Shard;

    /// <summary>Asks for the next changes.</summary>
    public PollChanges Question =>
        new(KeyRange.All, shard.Range, SessionToken.Empty.With(KvReply.MarkOf(Shard, Tip))) { WantsPersistence = true };

    /// <summary>Asks the leader for the shard's revision.</summary>
    public ProbeShard Probe => new(KeyRange.All, shard.Range);

    public FeedContact Contact { get; } = new();

    /// <summary>What waits for the feed's next confirmation.</summary>
    public Queue<Action<MonotonicTime>> WhenConfirmed { get; } = [];

    /// <summary>What waits to learn how far the shard has got.</summary>
    public Queue<Action<MonotonicTime>> WhenHeard { get; } = [];

    /// <summary>The highest revision that the shard itself has named. <see cref="Tip"/> can be higher, because a feed
    /// begins at its first client's token.</summary>
    public Revision Reached { get; set; }

    /// <summary>The number of the last probe that the leader answered, and whether the answer had a revision.</summary>
    public (long Number, bool HasRevision) LastProbe { get; set; }

    /// <summary>All changes up to this revision have arrived.</summary>
    public Revision Tip { get; private set; } = from;

    /// <summary>All changes after this revision are still in memory.</summary>
    public Revision Since { get; private set; } = from;

    /// <summary>About how much the shard has added to its kept changes since watchers last got a new token.</summary>
    public long BytesSinceTokens { get; set; }

    /// <summary>When watchers may next be sent a new token before their deadlines.</summary>
    public long NextTokensAt { get; set; }

    /// <summary>When the shard is next told to keep its changes; null while it is being told.</summary>
    public long? RenewAt { get; set; } = long.MinValue;

    /// <summary>The shard has refused to keep its changes, as when its disks are full.</summary>
    public bool IsRenewalRefused { get; set; }

    /// <summary>Has the open <see cref="Question"/> sent again, to the leader if that is known by now.</summary>
    public Action? Resend { get; set; }

    /// <summary>Has the newest probe sent again if it is unanswered, and was last sent by the given time.</summary>
    public Action<long>? RepeatProbe { get; set; }

    /// <summary>When the open <see cref="Question"/> was asked, or last sent again.</summary>
    public MonotonicTime AskedAt { get; set; }

    /// <summary>When a client last watched the shard.</summary>
    public MonotonicTime WantedAt { get; set; }

    /// <summary>The latest deadline of a watch of other keys than those of Akka.Persistence.</summary>
    public long OrdinaryUntil { get; set; } = long.MinValue;

    /// <summary>No <see cref="Question"/> is open, until a client comes or a probe finds the feed behind.</summary>
    public bool IsResting { get; set; }

    /// <param name="told">The answer to <see cref="Question"/>.</param>
    /// <returns>The changes that are new.</returns>
    public ImmutableArray<KeyChange> Take(Watched told, ClusterId cluster)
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

        // Changes that no watcher sees, of locks and of the parts of large values, take some room too.
        var tip = told.Mark is { } mark && mark.Revision > Tip ? mark.Revision : Tip;
        BytesSinceTokens += (tip.Value - Tip.Value) * ChangeBytes;
        Tip = tip;
        return news;
    }

    /// <param name="position">Not before <see cref="Since"/>.</param>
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

    /// <summary>Replicas leave the cluster out of their marks; clients get it.</summary>
    public static IEnumerable<KeyChange> InCluster(IEnumerable<KeyChange> changes, ClusterId cluster) =>
        changes.Select(change => change with { At = change.At with { Cluster = cluster } });

    private static int SizeOf(in KeyChange change) =>
        ChangeBytes + change.Key.Memory.Length + change.Value.GetValueOrDefault().Length;

    private static int KeptBytesOf(in KeyChange change) =>
        change.Key.Memory.Length + (change.Value is { Length: <= KeyChange.ValueBytesMax } value ? value.Length : 0);
}
