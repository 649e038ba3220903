using System.Runtime.CompilerServices;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Backups;

/// <summary>A key as one state of its shard has it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BackupRow(Key Key, Revision Revision, ReadOnlyMemory<byte> Value)
{
    /// <summary>How long the key was to stay from that state on; a restored one stays as long from its restore on. Null: for ever.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>As BackupRowMessage of backup.proto, without what frames it.</summary>
    internal int Size =>
        WireWriter.SizeOfBytes(Key.Memory.Length) + WireWriter.SizeOfNumber(Revision.Value) + WireWriter.SizeOfBytes(Value.Length)
        + WireWriter.SizeOfNumber(ExpiryMilliseconds);

    /// <summary>Whether replicas must derive index rows from it.</summary>
    internal bool HasLocalEntries => Collections.StoredValue.WithLocalEntries(Key.Span, Value) is not null;

    /// <summary>0: never.</summary>
    internal long ExpiryMilliseconds => (long)(ExpiresIn?.TotalMilliseconds ?? 0);

    internal void Write(ref WireWriter writer)
    {
        writer.Bytes(1, Key.Span);
        writer.Number(2, Revision.Value);
        writer.Bytes(3, Value.Span);
        writer.Number(4, ExpiryMilliseconds);
    }

    /// <summary>Key and value are slices of <paramref name="bytes"/>. Their bounds in a cluster are not judged here.</summary>
    /// <exception cref="CoreFormatException">No row: it has no key, or no revision.</exception>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static BackupRow Read(ReadOnlyMemory<byte> bytes)
    {
        // A restore reads millions of rows, for which WireFields would take three times as long.
        var reader = new WireReader(bytes);
        ReadOnlyMemory<byte> key = default, value = default;
        long revision = 0, expiry = 0;
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    key = reader.ReadBytes(type);
                    break;
                case 2:
                    revision = reader.ReadNumber(type);
                    break;
                case 3:
                    value = reader.ReadBytes(type);
                    break;
                case 4:
                    expiry = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return Keys.Key.TryOf(key, out var named) && revision >= 1 && expiry >= 0 && expiry <= ExpiryBounds.Max.TotalMilliseconds
            ? new BackupRow(named, new Revision(revision), value) { ExpiresIn = expiry == 0 ? null : TimeSpan.FromMilliseconds(expiry) }
            : throw new CoreFormatException(
                $"a backup row is invalid: key of {key.Length} bytes, revision {revision}, TTL of {expiry} ms");
    }
}
