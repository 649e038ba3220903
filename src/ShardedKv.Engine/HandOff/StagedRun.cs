using System.Collections.Immutable;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.HandOff;

/// <summary>The values among the rows of one piece of a moving shard, as a <see cref="SortedRun"/>.</summary>
internal sealed class StagedRun : SortedRun
{
    private readonly ImmutableArray<StagedRow> rows;

    private StagedRun(byte[] prefix, ImmutableArray<StagedRow> rows, int start, int count)
        : base(prefix, rows[start].Key.Span[1..], rows[start + count - 1].Key.Span[1..]) =>
        (this.rows, Start, Count) = (rows, start, count);

    /// <summary>The number of the piece's rows that come before the run.</summary>
    public int Start { get; }

    public override int Count { get; }

    /// <param name="rows">The rows in key order, so that the values are next to each other.</param>
    /// <returns>Null if the piece has no value, or deletes one.</returns>
    public static StagedRun? Of(byte[] prefix, ImmutableArray<StagedRow> rows)
    {
        var (start, count) = (0, 0);
        foreach (ref readonly var row in rows.AsSpan())
        {
            if (!StoreKeys.IsValueRow(row.Key.Span))
            {
                start += count == 0 ? 1 : 0;
            }
            else if (row.Value is null)
            {
                return null;
            }
            else
            {
                count++;
            }
        }

        return count == 0 ? null : new StagedRun(prefix, rows, start, count);
    }

    public override ReadOnlySpan<byte> KeyAt(int place) => rows.ItemRef(Start + place).Key.Span[1..];

    public override int RowBytesAt(int place) => Row(place).Length;

    public override LogTime? ExpiryAt(int place) => ValueRow.ExpiryOf(Row(place));

    public override ReadOnlySpan<byte> RowAt(int place, ref byte[] buffer) => Row(place).Span;

    private ReadOnlyMemory<byte> Row(int place) => rows.ItemRef(Start + place).Value.GetValueOrDefault();
}
