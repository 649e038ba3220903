using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Expiry;

/// <summary>
/// An internal command of a group. It deletes these keys if they have expired, and passes expired locks with these
/// names to their next waiters. It lists the keys so that the log shows what each entry changed.
/// </summary>
/// <param name="Keys">The keys and lock names, which may belong to any of the group's shards.</param>
internal sealed record RemoveExpired(ImmutableArray<Key> Keys)
{
    /// <summary>The most keys in one command.</summary>
    public const int KeysMax = 1_024;

    /// <summary>The limit on the total size of a command's keys. A command with a single key may exceed it.</summary>
    public const int KeyBytesMax = 64 * 1024;

    public const int Field = GroupCommandMessage.RemoveExpiredFieldNumber;

    public byte[] Encode() => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(FeatureLevels.Expiry),
        RemoveExpired = new() { Keys = { Keys.Select(key => UnsafeByteOperations.UnsafeWrap(key.Memory)) } },
    }.ToByteArray();

    /// <summary>Decodes the command. Its keys are slices of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The nested message.</param>
    /// <exception cref="CoreFormatException">A key is empty or too long.</exception>
    public static RemoveExpired Decode(ReadOnlyMemory<byte> bytes)
    {
        var keys = ImmutableArray.CreateBuilder<Key>();
        var reader = new WireReader(bytes);
        while (reader.TrySeek(RemoveExpiredMessage.KeysFieldNumber, out var type))
        {
            keys.Add(Key.TryOf(reader.ReadBytes(type), out var key) ? key : throw new CoreFormatException(
                "an expired key is empty or too long"));
        }

        return new RemoveExpired(keys.ToImmutable());
    }
}

/// <summary>The answer to a <see cref="RemoveExpired"/>.</summary>
/// <param name="Keys">The keys that were deleted, in order. Each deletion took a revision of its shard.</param>
internal sealed record ExpiredRemoved(ImmutableArray<Key> Keys) : GroupReply
{
    /// <summary>
    /// The shard of each lock that passed to a waiter. Each such grant took a revision of that shard.
    /// </summary>
    public ImmutableArray<ShardId> PassedLocks { get; init; } = [];

    public bool Equals(ExpiredRemoved? other) =>
        other is not null && Keys.SequenceEqual(other.Keys) && PassedLocks.SequenceEqual(other.PassedLocks);

    public override int GetHashCode() => Keys.Length;
}
