using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Backups;

/// <summary>Decodes and validates an export block by block. Every reader of exports uses it, whether the export comes
/// from a node or from a file.</summary>
/// <remarks>A valid export has one header, then any number of blocks of rows, and then a trailer whose sum matches the
/// rows. The keys must ascend and lie in the shard's range, and no row's revision may exceed the shard's. Use one
/// instance for each export, and check <see cref="IsComplete"/> at its end.</remarks>
internal sealed class ExportCheck
{
    private byte[] last = [];

    /// <summary>Null until the first block has been read.</summary>
    public BackupHeader? Header { get; private set; }

    /// <summary>The sum of the rows that have been read so far.</summary>
    public BackupSum Sum { get; private set; }

    /// <summary>True once the trailer has been read and matches the rows.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Also accepts a <see cref="ShardExport.Summary"/>. Its trailer then gives <see cref="Sum"/>.</summary>
    internal bool AcceptsSummary { get; set; }

    /// <summary>The keys among the rows so far. A large value counts once.</summary>
    internal long Keys { get; private set; }

    /// <summary>Whether one of the rows so far is a collection's value with local index entries.</summary>
    internal bool HasLocalEntries { get; private set; }

    /// <summary>Whether one of the rows so far is an entity's head with a life.</summary>
    internal bool HasLives { get; private set; }

    /// <param name="bytes">One whole block. The returned rows are slices of it.</param>
    /// <returns>The block's rows, which are empty for a header or a trailer.</returns>
    /// <exception cref="CoreFormatException">The block is damaged or out of order.</exception>
    public ImmutableArray<BackupRow> Take(ReadOnlyMemory<byte> bytes)
    {
        var block = BackupBlock.Decode(bytes);
        if (IsComplete)
        {
            throw new CoreFormatException("there is data after the trailer");
        }

        if ((block.Kind == BackupBlockKind.Header) != (Header is null))
        {
            throw new CoreFormatException("the header is missing or is not the first block");
        }

        switch (block.Kind)
        {
            case BackupBlockKind.Header:
                Header = BackupHeader.Decode(block.Payload);
                return [];
            case BackupBlockKind.Rows:
                return Rows(block.Payload);
            default:
                var sum = BackupTrailer.Decode(block.Payload);
                Sum = AcceptsSummary && Sum == default ? sum : Sum;
                IsComplete = sum == Sum;
                return IsComplete
                    ? []
                    : throw new CoreFormatException(
                        $"the rows do not match the trailer: found ({Sum}), expected ({sum})");
        }
    }

    /// <summary>Reads a BackupRowsMessage by hand, because the generated class would copy each value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private ImmutableArray<BackupRow> Rows(ReadOnlyMemory<byte> payload)
    {
        var rows = PackedRows.Read<BackupRow>(payload, rowsField: 1, otherFields: null).Unpack<BackupRow>();
        var (range, hashing, revision) = (Header!.Range, Header.Hashing, Header.Revision.Value);
        ReadOnlySpan<byte> before = last;
        foreach (ref readonly var row in rows.AsSpan())
        {
            var key = row.Key.Span;
            if (key.SequenceCompareTo(before) <= 0)
            {
                throw Invalid(row.Key, "is out of order");
            }

            if (!range.Contains(RoutingKey.Of(key, hashing)))
            {
                throw OutOfRange(row);
            }

            if (row.Revision.Value > revision)
            {
                throw TooNew(row);
            }

            Sum = Sum.With(row);
            Keys += ObjectKeys.KeyCountOf(row.Key);
            HasLocalEntries = HasLocalEntries || row.HasLocalEntries;
            HasLives = HasLives || EntityHead.HasLife(row.Key.Span, row.Value.Span);
            before = key;
        }

        // The key is copied, because a slice would keep the whole block in memory.
        last = before.ToArray();
        return rows;
    }

    private static CoreFormatException Invalid(Key key, string fault) => new($"the key {key} {fault}");

    private CoreFormatException OutOfRange(BackupRow row) =>
        Invalid(row.Key, $"is outside the shard's range {Header!.Range}");

    private CoreFormatException TooNew(BackupRow row) =>
        Invalid(row.Key, $"has revision {row.Revision}, which is newer than its shard's revision {Header!.Revision}");
}
