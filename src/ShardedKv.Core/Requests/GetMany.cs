using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Reads many keys from any shards in one request. The reply is <see cref="ManyAnswered"/>, which has a
/// <see cref="Found"/>, a <see cref="NotFound"/> or a failure for each key.
/// </summary>
/// <remarks>
/// <para>
/// Up to <see cref="MomentKeysMax"/> keys are read as a consistent snapshot, taken between the request and its reply.
/// If the keys are written so often that no snapshot can be taken, every key gets a failure.
/// </para>
/// <para>
/// Each key is instead read on its own, like a <see cref="Get"/>, if there are more keys or if <see cref="Tier"/>
/// allows any replica to answer. If a shard does not answer, its keys get a failure, and the other keys are returned
/// without the snapshot guarantee.
/// </para>
/// </remarks>
/// <param name="Keys">At least one key. The keys may be in any order and may repeat.</param>
public sealed record GetMany(ImmutableArray<Key> Keys) : KvRequest(Keys.IsDefaultOrEmpty ? default : Keys[0])
{
    /// <summary>
    /// The most keys in a request. A larger request is rejected with <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int KeysMax = 10_000;

    /// <summary>The most keys that can be read as a consistent snapshot.</summary>
    public const int MomentKeysMax = Transaction.OperationsMax;

    /// <summary>
    /// The largest total size of the keys: 2 MiB. A larger request is rejected with
    /// <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int KeyBytesMax = 2 * 1024 * 1024;

    /// <summary>
    /// The most bytes of values in a reply: 8 MiB. A key whose value no longer fits gets
    /// <see cref="RejectReason.BatchBounds"/>; read those keys with another request.
    /// </summary>
    public const int ReadBytesMax = 8 * 1024 * 1024;

    /// <summary>The consistency of the reads. The default is <see cref="ReadTier.Linearizable"/>.</summary>
    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    public override bool IsWrite => false;

    /// <summary>Saves the second read of each key. It is not encoded, so only a region of this process sees it.
    /// </summary>
    internal bool NeedsNoSnapshot { get; init; }

    /// <summary>Whether its answer is a snapshot.</summary>
    internal bool IsOfOneMoment => Keys.Length <= MomentKeysMax && !Tier.AnyReplica && !NeedsNoSnapshot;

    internal override ReadTier? ReadAt => Tier;

    internal override KvRequest WithTier(ReadTier tier) => this with { Tier = tier };

    internal override RequestType Type => RequestTypes.GetMany;

    internal override KvRequest WithPrefix(KeyPrefix prefix) =>
        Keys.IsDefault ? this : this with { Key = prefix.Add(Key), Keys = [.. Keys.Select(key => prefix.Add(key))] };

    internal override IEnumerable<Touch> OwnFootprint => Keys.Select(key => Touch.OfKey(key, Access.Read));

    internal override long OtherBytes => PayloadSize.OfItems(Keys, static key => key.Memory.Length);

    internal override long CollectedBytesMax =>
        Math.Min(ReadBytesMax, (long)Keys.AsSpan().Length * StoreLimits.ValueBytesCeiling);

    /// <summary>Compares by content.</summary>
    public bool Equals(GetMany? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Keys, other.Keys) && Tier == other.Tier;

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Keys.AsSpan().Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder, base.PrintMembers(builder), (nameof(Keys), MessageContent.TextOf(Keys)), (nameof(Tier), Tier));
}
