using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Reads many keys, of whatever shards, in one request; answered <see cref="ManyAnswered"/>.</summary>
/// <remarks>Up to <see cref="MomentKeysMax"/> keys are shown as they all were at one moment between the request and its answer. With more keys, and with a <see cref="Tier"/> that any replica
/// may answer, each key is read as a <see cref="Get"/> would read it, at a moment of its own. So it is when a shard does not answer: that costs its own keys, and the others are shown.</remarks>
/// <param name="Keys">As often as you like, in any order; at least one, and none of them empty.</param>
public sealed record GetMany(ImmutableArray<Key> Keys) : KvRequest(Keys.IsDefaultOrEmpty ? default : Keys[0])
{
    /// <summary>More are <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int KeysMax = 10_000;

    /// <summary>Of more keys, each is read at a moment of its own.</summary>
    public const int MomentKeysMax = Transaction.OperationsMax;

    /// <summary>Of all keys together: 2 MiB. More is <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int KeyBytesMax = 2 * 1024 * 1024;

    /// <summary>Of all values in the answer together: 8 MiB. A key whose value has no room left is <see cref="RejectReason.BatchBounds"/> at its place: ask for these again.</summary>
    public const int ReadBytesMax = 8 * 1024 * 1024;

    /// <summary>Keys that a replica reads about as quickly as one.</summary>
    private const int FewKeysMax = 16;

    /// <summary>As that of a <see cref="Get"/>, for each key.</summary>
    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    public override bool IsWrite => false;

    /// <summary>Of values, what one shard shows at most beside its first one. A whole request has none.</summary>
    internal int ShardBytesMax { get; init; }

    /// <summary>It takes as long as a scan: single keys do not wait for it, and it waits for scans.</summary>
    internal bool IsLong => Keys.Length > FewKeysMax;

    /// <summary>Whether its answer is a snapshot.</summary>
    internal bool IsOfOneMoment => Keys.Length <= MomentKeysMax && !Tier.AnyReplica;

    internal override ReadTier? ReadAt => Tier;
}
