using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Collections;

/// <summary>Asks some shards of one group whether a transaction's reads of a collection would still give their
/// results. The reply is a <see cref="StepDone"/> with <see cref="Decision.Then"/> if so, and with
/// <see cref="Decision.Else"/> if not. It never waits for a lock, because its sender holds some.</summary>
/// <param name="Attempt">The locks of this attempt do not count.</param>
/// <param name="Shards">As in <see cref="LookupShards"/>.</param>
internal sealed record CheckReads(CollectionReads Reads, Guid Attempt, ImmutableArray<RoutingRange> Shards)
    : ShardQuery(default(Key))
{
    public override bool SpansShards => Shards.Length > 1;

    internal override RequestType Type => RequestTypes.CheckReads;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Reads.Keys.Values, Access.Read)];

    /// <summary>Reads the content of a request, which is a CheckReadsMessage of log.proto.</summary>
    /// <exception cref="CoreFormatException">The bytes are malformed.</exception>
    public static CheckReads Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return LookupShards.ShardsIn(bytes) is [_, ..] shards && fields.Id(2) is { } attempt
            ? new(CollectionReads.Decode(fields.Bytes(1)), attempt, shards)
            : throw new CoreFormatException("a check of reads names no shards, or no attempt");
    }

    public ReadOnlyMemory<byte> Encode() => LookupShards.With(
        new WireBuilder().Bytes(1, Reads.Encoded).Bytes(2, Attempt.ToByteArray(bigEndian: true)), Shards).Written;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shards[0].First);
}
