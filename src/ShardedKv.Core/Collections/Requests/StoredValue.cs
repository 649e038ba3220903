using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Collections;

/// <summary>A value of a collection. It names its index entries, so they can be maintained without the program that
/// computed them.</summary>
/// <param name="Entries">Those of global indexes, as <see cref="CollectionKeys.Entry"/> takes them.</param>
/// <param name="LocalEntries">Each is an index's number and a field. One of them is the <see cref="Coverage"/>.</param>
/// <param name="Version">That of the definition by which it was written; 0 if it has no local entries.</param>
internal sealed record StoredValue(
    ReadOnlyMemory<byte> Payload, ImmutableArray<Key> Entries, ImmutableArray<Key> LocalEntries, long Version)
{
    /// <summary>A put deletes the old global entries, reads the new unique ones, and writes the new ones. With so many,
    /// all of that still fits into one transaction, so a stored value can always be replaced or deleted.</summary>
    public const int EntriesMax = 300;

    /// <summary>The longest payload of a value that an index has yet to cover. It leaves room for the entries.
    /// </summary>
    public const int UncoveredBytesMax = StoreLimits.ValueBytesCeiling - (64 * 1024);

    private const int PayloadField = 1;
    private const int EntryField = 2;
    private const int LocalEntryField = 3;
    private const int VersionField = 4;
    private const int ReplacesField = 5;

    /// <summary>In a put, the revision that the stored value must have; otherwise 0. The shard does not store it.
    /// </summary>
    public long Replaces { get; init; }

    /// <returns>Null if nothing is stored.</returns>
    /// <exception cref="CoreFormatException">The bytes are no such value.</exception>
    public static StoredValue? Decode(ReadOnlyMemory<byte>? stored)
    {
        if (stored is not { } bytes)
        {
            return null;
        }

        var (payload, version, replaces) = (default(ReadOnlyMemory<byte>), 0L, 0L);
        ImmutableArray<Key>.Builder? global = null, local = null;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case PayloadField:
                    payload = reader.ReadBytes(type);
                    break;
                case EntryField:
                    (global ??= ImmutableArray.CreateBuilder<Key>(4)).Add(EntryOf(reader.ReadBytes(type)));
                    break;
                case LocalEntryField:
                    (local ??= ImmutableArray.CreateBuilder<Key>(3)).Add(EntryOf(reader.ReadBytes(type)));
                    break;
                case VersionField:
                    version = reader.ReadNumber(type);
                    break;
                case ReplacesField:
                    replaces = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return new(payload, global?.DrainToImmutable() ?? [], local?.DrainToImmutable() ?? [], version)
        {
            Replaces = replaces,
        };

        static Key EntryOf(ReadOnlyMemory<byte> bytes) => bytes.Length > sizeof(int) && Key.TryOf(bytes, out var key)
            ? key
            : throw new CoreFormatException($"an index entry has an invalid length of {bytes.Length} bytes");
    }

    /// <summary>Reads what a replica needs of any key and value. It never throws, because a replica must be able to
    /// apply whatever is in its log.</summary>
    /// <returns>Null unless this is a collection's value with local entries.</returns>
    public static StoredValue? WithLocalEntries(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        try
        {
            return CollectionKeys.IsValue(key, out _, out _)
                && Decode(value) is { Version: > 0, LocalEntries.Length: > 0 and <= EntriesMax + 1 } stored
                    ? stored
                    : null;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    /// <summary>Whether <see cref="WithLocalEntries"/> finds any. It is quick for the keys of users.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool HasLocalEntries(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        ReservedKeys.Contains(key) && CollectionKeys.IsValue(key, out _, out _)
        && WithLocalEntries(key, value.ToArray()) is not null;

    /// <summary>The serialized value alone.</summary>
    public static ReadOnlyMemory<byte> PayloadOf(ReadOnlyMemory<byte> stored)
    {
        var reader = new WireReader(stored);
        return reader.TrySeek(PayloadField, out var type) ? reader.ReadBytes(type) : default;
    }

    /// <summary>What follows the payload, which <see cref="Decode"/> reads as a value without one. It never throws.
    /// </summary>
    public static ReadOnlyMemory<byte> WithoutPayload(ReadOnlyMemory<byte> stored)
    {
        try
        {
            var reader = new WireReader(stored);
            if (!reader.TryReadTag(out var field, out var type) || field != PayloadField)
            {
                return stored;
            }

            reader.Skip(type);
            return stored[reader.Position..];
        }
        catch (CoreFormatException)
        {
            return default;
        }
    }

    public static int NumberOf(Key entry) => BinaryPrimitives.ReadInt32BigEndian(entry.Span);

    public bool Covers(int index)
    {
        foreach (var entry in LocalEntries)
        {
            if (NumberOf(entry) == Coverage.Index)
            {
                return Coverage.Has(entry.Span[sizeof(int)..], index);
            }
        }

        return false;
    }

    public byte[] Encode()
    {
        var entryBytes = Entries.Concat(LocalEntries).Sum(entry => WireWriter.SizeOfBytes(entry.Span.Length));
        var bytes = new byte[WireWriter.SizeOfMessage(Payload.Length) + entryBytes + WireWriter.SizeOfNumber(Version)
            + WireWriter.SizeOfNumber(Replaces)];
        var writer = new WireWriter(bytes);
        writer.Message(PayloadField, Payload.Length);
        writer.Raw(Payload.Span);
        foreach (var entry in Entries)
        {
            writer.Bytes(EntryField, entry.Span);
        }

        foreach (var entry in LocalEntries)
        {
            writer.Bytes(LocalEntryField, entry.Span);
        }

        writer.Number(VersionField, Version);
        writer.Number(ReplacesField, Replaces);
        return bytes;
    }
}
