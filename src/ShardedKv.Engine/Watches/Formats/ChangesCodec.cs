using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Watches;

/// <summary>One change of a key, as its shard stores it in the change history.</summary>
/// <param name="Value">Null if the key was removed, or if its value is not kept in the history.</param>
internal readonly record struct ShardChange(ChangeKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Value);

/// <summary>
/// Encodes and decodes changes of keys. Shards store them as ChangesRow of store.proto, and replies carry them as
/// KeyChangeMessage of reply.proto.
/// </summary>
internal static class ChangesCodec
{
    /// <summary>
    /// Records the grant of a lock, which takes a revision. It is only stored, and never sent to a watcher.
    /// </summary>
    public const ChangeKind LockGiven = (ChangeKind)5;

    private const int Format = 1;
    private const int ChangesField = 3;

    /// <summary>The encoded kind of a put whose value is left out.</summary>
    private const long PutWithoutValue = 4;

    /// <summary>Returns the number of bytes that a change adds to a row.</summary>
    public static int SizeInRow(in ShardChange change) => WireWriter.SizeOfMessage(SizeOf(change));

    /// <param name="first">The revision of the first change. The others follow without gaps.</param>
    public static byte[] EncodeRow(Revision first, ReadOnlySpan<ShardChange> changes)
    {
        var size = WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfNumber(first.Value);
        foreach (var change in changes)
        {
            size += SizeInRow(change);
        }

        var bytes = GC.AllocateUninitializedArray<byte>(size);
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        writer.Number(2, first.Value);
        foreach (var change in changes)
        {
            writer.Message(ChangesField, SizeOf(change));
            Write(ref writer, change);
        }

        return bytes;
    }

    /// <summary>Decodes a stored row. The keys and values are slices of <paramref name="row"/>.</summary>
    /// <exception cref="CoreFormatException">The row is malformed.</exception>
    public static (Revision First, List<ShardChange> Changes) DecodeRow(ReadOnlyMemory<byte> row)
    {
        var first = 0L;
        var changes = new List<ShardChange>();
        var reader = new WireReader(row);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    reader.ReadFormat(type);
                    break;
                case 2:
                    first = reader.ReadNumber(type);
                    break;
                case ChangesField:
                    changes.Add(Read(reader.ReadBytes(type), out _, out _));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return first > 0
            ? (new Revision(first), changes)
            : throw new CoreFormatException("a stored row of changes has no revision");
    }

    /// <summary>Encodes the changes of a <see cref="Watched"/> reply.</summary>
    public static byte[] Encode(ImmutableArray<KeyChange> changes)
    {
        var size = 0;
        foreach (var change in changes)
        {
            size += WireWriter.SizeOfMessage(SizeOf(change));
        }

        var bytes = GC.AllocateUninitializedArray<byte>(size);
        var writer = new WireWriter(bytes);
        foreach (var change in changes)
        {
            writer.Message(1, SizeOf(change));
            Write(ref writer, ToShardChange(change));
            writer.Number(4, change.At.Revision.Value);
            writer.Number(5, change.At.Shard.Value);
        }

        return bytes;
    }

    /// <summary>Decodes the changes of a reply. The keys and values are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">A change is malformed.</exception>
    public static ImmutableArray<KeyChange> Decode(ReadOnlyMemory<byte> bytes)
    {
        var changes = ImmutableArray.CreateBuilder<KeyChange>();
        var reader = new WireReader(bytes);
        while (reader.TrySeek(1, out var type))
        {
            var change = Read(reader.ReadBytes(type), out var revision, out var shard);
            changes.Add(Key.TryOf(change.Key, out var key) && revision > 0 && shard is >= 0 and <= int.MaxValue
                ? new KeyChange(
                    change.Kind, key, change.Value, new ShardMark(new ShardId((int)shard), new Revision(revision)))
                : throw new CoreFormatException(
                    $"a change is invalid: key of {change.Key.Length} bytes, revision {revision}, shard {shard}"));
        }

        return changes.DrainToImmutable();
    }

    private static ShardChange ToShardChange(in KeyChange change) => new(change.Kind, change.Key.Memory, change.Value);

    private static int SizeOf(in KeyChange change) =>
        SizeOf(ToShardChange(change)) + WireWriter.SizeOfNumber(change.At.Revision.Value)
            + WireWriter.SizeOfNumber(change.At.Shard.Value);

    private static long KindOf(in ShardChange change) =>
        change is { Kind: ChangeKind.Put, Value: null } ? PutWithoutValue : (long)change.Kind;

    private static int SizeOf(in ShardChange change) =>
        WireWriter.SizeOfNumber(KindOf(change)) + WireWriter.SizeOfBytes(change.Key.Length)
            + WireWriter.SizeOfBytes(change.Value.GetValueOrDefault().Length);

    private static void Write(ref WireWriter writer, in ShardChange change)
    {
        writer.Number(1, KindOf(change));
        writer.Bytes(2, change.Key.Span);
        writer.Bytes(3, change.Value.GetValueOrDefault().Span);
    }

    private static ShardChange Read(ReadOnlyMemory<byte> bytes, out long revision, out long shard)
    {
        var fields = new WireFields(bytes);
        var (kind, key, value) = (fields.Number(1), fields.Bytes(2), fields.Bytes(3));
        (revision, shard) = (fields.Number(4), fields.Number(5));
        return kind switch
        {
            (long)ChangeKind.Put => new(ChangeKind.Put, key, value),
            (long)ChangeKind.Deleted or (long)ChangeKind.Expired or (long)LockGiven => new((ChangeKind)kind, key, null),
            PutWithoutValue => new(ChangeKind.Put, key, null),
            _ => throw new CoreFormatException($"unknown change kind {kind}"),
        };
    }
}
