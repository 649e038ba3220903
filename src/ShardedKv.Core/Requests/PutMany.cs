using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Writes many keys in any shards in one request. The reply is <see cref="ManyAnswered"/>, which has a
/// <see cref="Done"/> or a failure for each put.
/// </summary>
/// <remarks>
/// <para>
/// The request is not atomic. Readers can see some puts before others, and if one shard fails, the puts for the other
/// shards are still applied. Puts of the same key are applied in order.
/// </para>
/// <para>
/// With a <see cref="KvWrite.Id"/> you can send the same request again after any reply: puts that were applied are not
/// repeated, and the rest are applied. Use an id for one list of puts only. A different list with the same id gets
/// <see cref="RejectReason.RequestIdReused"/> in the shards that can detect the reuse, and is applied in the others.
/// </para>
/// </remarks>
/// <param name="Puts">At least one put. Set <see cref="KvWrite.Id"/> on the whole request, not on the puts.</param>
public sealed record PutMany(ImmutableArray<Put> Puts) : KvWrite(Puts.IsDefaultOrEmpty || Puts[0] is null ? default : Puts[0].Key)
{
    /// <summary>
    /// The most puts in a request. A larger request is rejected with <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int PutsMax = 10_000;

    /// <summary>
    /// The largest total size of the keys and values: 8 MiB. A larger request is rejected with
    /// <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int BytesMax = 8 * 1024 * 1024;

    internal override RequestType Type => RequestTypes.PutMany;

    internal override KvRequest WithPrefix(KeyPrefix prefix) =>
        this with { Key = prefix.Add(Key), Puts = WithPrefix(Puts, prefix) };

    internal override IEnumerable<KvRequest> Parts => Puts.IsDefault ? [] : Puts;

    /// <summary>Compares by content.</summary>
    public bool Equals(PutMany? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Puts, other.Puts);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Puts.AsSpan().Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, base.PrintMembers(builder), (nameof(Puts), MessageContent.TextOf(Puts)));
}
