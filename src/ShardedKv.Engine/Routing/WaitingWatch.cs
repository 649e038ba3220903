using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Routing;

/// <summary>A client's watch until it is answered.</summary>
/// <param name="shards">That can have keys of its range: one or all.</param>
internal sealed class WaitingWatch<TClient>(PendingRequest<TClient> request, Watch watch, ImmutableArray<ShardAssignment> shards)
{
    private readonly SessionToken from = watch.From!;

    public PendingRequest<TClient> Request => request;

    public KeyRange Range => watch.Range;

    public ImmutableArray<ShardAssignment> Shards => shards;

    public bool IsAnswered { get; set; }

    /// <summary>Shards whose newest changes here do not reach back to where the client is, with how far they were asked themselves.</summary>
    public Dictionary<ShardId, Revision> Behind { get; } = [];

    /// <param name="tip">Of the shard's feed.</param>
    /// <returns>Up to where the client knows of the shard.</returns>
    public Revision PositionIn(ShardId shard, Revision tip) =>
        Behind.TryGetValue(shard, out var asked) ? asked
        : from.Of(shard) is var seen && seen > tip ? seen
        : tip;

    public Revision SeenOf(ShardId shard) => from.Of(shard);

    public bool Watches(ShardId shard) => shards.Length > 1 || shards[0].Shard == shard;

    public SessionToken From => from;

    /// <param name="changes">Any of its shards', in their order.</param>
    /// <returns>Those that the client has to be told; the same list when it is all of them.</returns>
    public ImmutableArray<KeyChange> Among(ImmutableArray<KeyChange> changes) =>
        changes.All(IsWanted) ? changes : changes.RemoveAll(change => !IsWanted(change));

    private bool IsWanted(KeyChange change) => change.Revision > from.Of(change.At.Shard) && watch.Range.Contains(change.Key);

    /// <param name="reached">For each shard that has changed.</param>
    public Watched Answer(ImmutableArray<KeyChange> changes, IEnumerable<ShardMark> reached, ClusterId cluster) =>
        new(changes, from.Reach(reached, cluster));
}
