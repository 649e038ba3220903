using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Expiry;

/// <summary>A group's own command: these keys are to go if their time has passed, and locks of these names to pass on. It names them, so that the log itself says what an entry changed.</summary>
/// <param name="Keys">Of any of the group's shards, each once.</param>
internal sealed record RemoveExpired(ImmutableArray<Key> Keys)
{
    /// <summary>In one command.</summary>
    public const int KeysMax = 1_024;

    /// <summary>Of the keys in one command, when there is more than one.</summary>
    public const int KeyBytesMax = 64 * 1024;

    /// <summary>In GroupCommandMessage.</summary>
    public const int Field = 8;

    public byte[] Encode()
    {
        var size = Keys.Sum(key => WireWriter.SizeOfMessage(key.Memory.Length));
        var bytes = new byte[WireWriter.SizeOfNumber(CommandFormat) + WireWriter.SizeOfMessage(size) + CommandLevel.SizeOf(FeatureLevels.Expiry)];
        var writer = new WireWriter(bytes);
        writer.Number(1, CommandFormat);
        writer.Message(Field, size);
        foreach (var key in Keys)
        {
            writer.Bytes(1, key.Span);
        }

        CommandLevel.Write(ref writer, FeatureLevels.Expiry);
        return bytes;
    }

    /// <summary>Keys are slices of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The nested message.</param>
    /// <exception cref="CoreFormatException">Something in it is no key.</exception>
    public static RemoveExpired Decode(ReadOnlyMemory<byte> bytes)
    {
        var keys = ImmutableArray.CreateBuilder<Key>();
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            if (field == 1)
            {
                keys.Add(Key.TryOf(reader.ReadBytes(type), out var key) ? key : throw new CoreFormatException(
                    "an expired key is empty or too long"));
            }
            else
            {
                reader.Skip(type);
            }
        }

        return new RemoveExpired(keys.ToImmutable());
    }

    private const int CommandFormat = 1;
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
