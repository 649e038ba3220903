using System.Collections.Immutable;

namespace ShardedKv.Core.Requests;

/// <summary>Sets many keys, of whatever shards, in one request; answered <see cref="ManyAnswered"/>.</summary>
/// <remarks>
/// Each is done as if it had come alone, and those of one key in their order. It is no transaction: others see some of the keys changed before the rest, and a shard that is away, or whose
/// outcome is not known, says so at the places of its own keys while the others are done.
/// <para>With a <see cref="KvWrite.Id"/> the same request may be sent again, whatever its answer was: what is done already stays as it is, and the rest is done. An id is for one list of
/// puts. Another list under it is <see cref="RejectReason.RequestIdReused"/> wherever a shard can tell, and done elsewhere.</para>
/// </remarks>
/// <param name="Puts">Without an <see cref="KvWrite.Id"/> of their own; at least one.</param>
public sealed record PutMany(ImmutableArray<Put> Puts) : KvWrite(Puts.IsDefaultOrEmpty || Puts[0] is null ? default : Puts[0].Key)
{
    /// <summary>More puts are <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int PutsMax = 10_000;

    /// <summary>Of all keys and values together: 8 MiB. More is <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int BytesMax = 8 * 1024 * 1024;
}
