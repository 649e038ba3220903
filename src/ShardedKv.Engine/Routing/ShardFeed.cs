using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Core.Routing;

/// <summary>What a node has heard of one shard's changes: the newest few, for everybody here who watches it.</summary>
/// <param name="from">Changes behind it come.</param>
internal sealed class ShardFeed(ShardAssignment shard, Revision from)
{
    /// <summary>Of keys and values, with some more for each change. Who needs older ones asks the shard itself.</summary>
    private const int RecentBytesMax = 256 * 1024;

    private const int ChangeBytes = 64;

    private readonly Queue<KeyChange> recent = [];
    private int bytes;

    public ShardId Shard => shard.Shard;

    public KvRequest Keep => new KeepChanges(shard.Range);

    /// <summary>What is asked next.</summary>
    public Watch Question => new(KeyRange.All) { Shard = shard.Range, From = SessionToken.Empty.With(KvReply.MarkOf(Shard, Tip)) };

    /// <summary>All changes up to it have come.</summary>
    public Revision Tip { get; private set; } = from;

    /// <summary>Of the changes behind it none was let go.</summary>
    public Revision Since { get; private set; } = from;

    /// <summary>When the shard was last told to keep its changes; null: it has to be, before anything else.</summary>
    public MonotonicTime? KeptAt { get; set; }

    /// <summary>When somebody last asked for it.</summary>
    public MonotonicTime WantedAt { get; set; }

    /// <param name="told">The answer to <see cref="Question"/>, or to one before it.</param>
    /// <returns>The changes that are new.</returns>
    public ImmutableArray<KeyChange> Take(Watched told, ClusterId cluster)
    {
        ImmutableArray<KeyChange> news = [.. told.Changes.Where(change => change.Revision > Tip).Select(change => change with { At = change.At with { Cluster = cluster } })];
        foreach (var change in news)
        {
            recent.Enqueue(change);
            bytes += SizeOf(change);
        }

        while (bytes > RecentBytesMax)
        {
            var gone = recent.Dequeue();
            bytes -= SizeOf(gone);
            Since = gone.Revision;
        }

        Tip = told.Mark is { } mark && mark.Revision > Tip ? mark.Revision : Tip;
        return news;
    }

    /// <param name="position">Not before <see cref="Since"/>.</param>
    public ImmutableArray<KeyChange> After(Revision position) => position >= Tip ? [] : [.. recent.Where(change => change.Revision > position)];

    private static int SizeOf(in KeyChange change) => ChangeBytes + change.Key.Memory.Length + change.Value.GetValueOrDefault().Length;
}
