using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Requests;

/// <summary>A key as one state of its shard has it.</summary>
internal readonly record struct BackupRow(Key Key, Revision Revision, ReadOnlyMemory<byte> Value)
    : IPackedRow<BackupRow>
{
    /// <summary>How long the key was to stay from that state on; a restored one stays as long from its restore on. Null: for ever.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    static int IPackedRow<BackupRow>.NumberField => 2;

    static int IPackedRow<BackupRow>.ValueField => 3;

    static int IPackedRow<BackupRow>.ExpiryField => 4;

    /// <summary>As BackupRowMessage of backup.proto, without what frames it.</summary>
    internal int Size
    {
        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        get => WireWriter.SizeOfBytes(Key.Memory.Length) + WireWriter.SizeOfNumber(Revision.Value)
            + WireWriter.SizeOfBytes(Value.Length) + WireWriter.SizeOfNumber(ExpiryMilliseconds);
    }

    int IPackedRow<BackupRow>.Size => Size;

    /// <summary>Whether replicas must derive index rows from it.</summary>
    internal bool HasLocalEntries => Core.Collections.StoredValue.HasLocalEntries(Key.Span, Value.Span);

    /// <summary>0: never.</summary>
    internal long ExpiryMilliseconds => (long)(ExpiresIn?.TotalMilliseconds ?? 0);

    internal void Write(ref WireWriter writer)
    {
        writer.Bytes(1, Key.Span);
        writer.Number(2, Revision.Value);
        writer.Bytes(3, Value.Span);
        writer.Number(4, ExpiryMilliseconds);
    }

    /// <summary>A cluster's own limits for keys and values are not checked here.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static void IPackedRow<BackupRow>.Check(in RowPlace row)
    {
        if (row.KeyLength is < 1 or > Key.BytesMax || row.Number < 1
            || (row.Expiry != 0 && (row.Expiry < 0 || row.Expiry > ExpiryBounds.Max.TotalMilliseconds)))
        {
            throw Invalid(row);
        }

        static CoreFormatException Invalid(RowPlace row) =>
            new($"a backup row is invalid: key of {row.KeyLength} bytes, revision {row.Number}, "
                + $"TTL of {row.Expiry} ms");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static BackupRow IPackedRow<BackupRow>.Unpack(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, in RowPlace row) =>
        new(Key.TryOf(key, out var named) ? named : default, new Revision(row.Number), value)
        {
            ExpiresIn = row.Expiry == 0 ? null : TimeSpan.FromMilliseconds(row.Expiry),
        };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    void IPackedRow<BackupRow>.AddTo(RowPacker<BackupRow> packer) =>
        packer.TryAdd(Key.Span, Value.Span, Revision.Value, ExpiryMilliseconds);
}
