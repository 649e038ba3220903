using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Runs several operations on keys of one shard, in order and in one step, with no other request in between. The reply
/// is <see cref="BatchDone"/>, which has one reply for each operation.
/// </summary>
/// <remarks>
/// <para>
/// A batch is not all-or-nothing: an operation that is rejected, or whose condition fails, changes nothing, and the
/// others are still applied. Use a <see cref="Transaction"/> for all-or-nothing changes and for keys in several shards.
/// </para>
/// <para>
/// Keys with the same text in braces, such as <c>{cart17}/items</c> and <c>{cart17}/owner</c>, are in the same shard
/// (<see cref="Keys.KeyHashing.Tag"/>). A batch with keys of several shards is rejected with
/// <see cref="RejectReason.SeveralShards"/>.
/// </para>
/// </remarks>
/// <param name="Operations">
/// At least one <see cref="Get"/> or write of one key; a key may appear more than once. Set <see cref="KvWrite.Id"/>
/// and <see cref="KvRequest.Holding"/> on the batch, not on its operations. A get sees the operations before it,
/// ignores its <see cref="Get.Tier"/>, and does not report the key's TTL.
/// </param>
public sealed record Batch(ImmutableArray<KvRequest> Operations)
    : KvWrite(Operations.IsDefaultOrEmpty ? default : Operations[0]?.Key ?? default)
{
    /// <summary>
    /// The most operations in a batch. A larger batch is rejected with <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int OperationsMax = 1000;

    /// <summary>
    /// The largest encoded size of all operations together: 2 MiB. A larger batch is rejected with
    /// <see cref="RejectReason.BatchBounds"/>.
    /// </summary>
    public const int BytesMax = 2 * 1024 * 1024;

    /// <summary>
    /// The most bytes of values that a batch can return: 960 KiB. The store keeps the replies for retries, so their
    /// size is limited.
    /// </summary>
    /// <remarks>
    /// A <see cref="Get"/> or <see cref="PutHash"/> whose value no longer fits is rejected with
    /// <see cref="RejectReason.BatchBounds"/> and not applied, and a <see cref="ConditionFailed"/> omits the value.
    /// Further <see cref="Append"/> and <see cref="Expire"/> operations are rejected in the same way once such
    /// operations have rewritten 64 MiB of stored values.
    /// </remarks>
    public const int ReadBytesMax = 960 * 1024;

    /// <summary>An <see cref="Append"/> or <see cref="Expire"/> writes the stored value again. Once a batch, or a
    /// transaction in one shard, has rewritten 64 MiB, further ones are <see cref="RejectReason.BatchBounds"/>.</summary>
    internal const int RewrittenBytesMax = 64 * 1024 * 1024;

    internal override RequestType Type => RequestTypes.Batch;

    internal override KvRequest WithPrefix(KeyPrefix prefix) =>
        this with { Key = prefix.Add(Key), Operations = WithPrefix(Operations, prefix) };

    internal override IEnumerable<KvRequest> Parts => Operations.IsDefault ? [] : Operations;

    /// <summary>Compares by content.</summary>
    public bool Equals(Batch? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Operations, other.Operations);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Operations.AsSpan().Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder, base.PrintMembers(builder), (nameof(Operations), MessageContent.TextOf(Operations)));
}
