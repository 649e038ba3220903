using System.Collections.Immutable;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Operations on keys of one shard. One entry of the shard's log does them in their order, with nothing of others between, and <see cref="BatchDone"/> has each one's own reply. It is no
/// transaction: an operation that is refused, or whose condition does not hold, changes nothing, and the others are done.
/// </summary>
/// <remarks>Replies are kept with the session, so that the same batch sent again gets the same ones. Values in them have a bound of their own, therefore. Rejected: to keep the
/// replies without their values. Whoever replaces what it reads, and has to ask again, would not get the old value any more.</remarks>
/// <param name="Operations">
/// Gets and writes, each key as often as you like, and the writes without a <see cref="KvWrite.Id"/>: the batch has one. A Get shows what the operations before it have left, whatever its
/// tier, and not when the key expires. Keys of several shards are <see cref="RejectReason.SeveralShards"/>; those with the same text in braces are of one (<see cref="Keys.KeyHashing.Tag"/>).
/// </param>
public sealed record Batch(ImmutableArray<KvRequest> Operations) : KvWrite(Operations.IsDefaultOrEmpty ? default : Operations[0].Key)
{
    /// <summary>More are <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int OperationsMax = 1000;

    /// <summary>Of all operations together, as they are sent: 2 MiB, as much as a <see cref="CompareAndSet"/> by value can have. More is <see cref="RejectReason.BatchBounds"/>.</summary>
    public const int BytesMax = 2 * 1024 * 1024;

    /// <summary>Of the values in the replies together: 960 KiB. A Get or PutHash whose reply has no room left is <see cref="RejectReason.BatchBounds"/> and not done, and a failed
    /// condition does not tell the value.</summary>
    public const int ReadBytesMax = 960 * 1024;

    /// <summary>An <see cref="Append"/> or <see cref="Expire"/> writes the stored value again. Once a batch, or a
    /// transaction in one shard, has rewritten 64 MiB, further ones are <see cref="RejectReason.BatchBounds"/>.</summary>
    internal const int RewrittenBytesMax = 64 * 1024 * 1024;
}
