using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Expiry;

/// <summary>A group's own command: these keys are to go if their time has passed, and locks of these names to pass on. It names them, so that the log itself says what an entry changed.</summary>
/// <param name="Keys">Of any of the group's shards, each once.</param>
internal sealed record RemoveExpired(ImmutableArray<Key> Keys)
{
    /// <summary>In one command.</summary>
    public const int KeysMax = 1_024;

    /// <summary>Of the keys in one command, when there is more than one.</summary>
    public const int KeyBytesMax = 64 * 1024;

    public const int Field = GroupCommandMessage.RemoveExpiredFieldNumber;

    public byte[] Encode() => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(FeatureLevels.Expiry),
        RemoveExpired = new() { Keys = { Keys.Select(key => UnsafeByteOperations.UnsafeWrap(key.Memory)) } },
    }.ToByteArray();

    /// <summary>Keys are slices of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The nested message.</param>
    /// <exception cref="CoreFormatException">Something in it is no key.</exception>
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
/// <param name="Keys">Those that went, in their order; each took a revision of its shard.</param>
internal sealed record ExpiredRemoved(ImmutableArray<Key> Keys) : GroupReply
{
    /// <summary>The shard of each lock that has passed on, which took a revision of it, after those of the keys.</summary>
    public ImmutableArray<ShardId> PassedLocks { get; init; } = [];

    public bool Equals(ExpiredRemoved? other) => other is not null && Keys.SequenceEqual(other.Keys) && PassedLocks.SequenceEqual(other.PassedLocks);

    public override int GetHashCode() => Keys.Length;
}
