using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of one journal. They are part of the stored format.</summary>
/// <remarks><see cref="PartitionLayout"/> says what each key consists of.</remarks>
internal sealed class JournalKeys
{
    public const int PartitionsMax = 256;
    public const int IdBytesMax = EntityWrite.IdBytesMax;

    /// <summary>Throws for half a surrogate pair, which would otherwise give two texts the same key.</summary>
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public JournalKeys(string name, int partitions)
    {
        (Name, Index) = (name, new IndexKeys(new KeySpace(name, "index")));
        Partitions = [.. Enumerable.Range(0, partitions)
            .Select(number => new PartitionKeys(number, new KeySpace(name, PersistenceKeys.TagOf(number, partitions))))];
    }

    public string Name { get; }

    public IndexKeys Index { get; }

    public ImmutableArray<PartitionKeys> Partitions { get; }

    /// <exception cref="ArgumentException">The ID is empty, too long or not valid Unicode.</exception>
    public EntityKeys Of(string persistenceId)
    {
        var id = BytesOf(persistenceId, IdBytesMax, "persistence ID");
        return new EntityKeys(persistenceId, id, Partitions[(int)(RoutingKey.Of(id).Value % (uint)Partitions.Length)]);
    }

    /// <exception cref="ArgumentException">The text is empty, too long or not valid Unicode.</exception>
    public static byte[] BytesOf(string text, int bytesMax, string what)
    {
        byte[] bytes;
        try
        {
            bytes = Utf8.GetBytes(text ?? "");
        }
        catch (EncoderFallbackException invalid)
        {
            throw new ArgumentException(
                $"A {what} must be valid Unicode, but this one has half a surrogate pair at position {invalid.Index}.",
                invalid);
        }

        return bytes.Length > 0 && bytes.Length <= bytesMax
            ? bytes
            : throw new ArgumentException($"A {what} must have 1 to {bytesMax} bytes, but this one has {bytes.Length}.");
    }

    /// <summary>Puts the length first, so that the rows of one text never lie among those of a longer one.</summary>
    public static byte[] WithLength(ReadOnlySpan<byte> text) => [(byte)(text.Length >> 8), (byte)text.Length, .. text];

    public static byte[] BytesOf(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    /// <summary>The number at the end of a key or value.</summary>
    public static long NumberOf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes[^sizeof(long)..]);
}
