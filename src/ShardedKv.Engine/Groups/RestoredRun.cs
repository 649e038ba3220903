using System.Collections.Immutable;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Groups;

/// <summary>The rows of one part of a restore, as a <see cref="SortedRun"/>.</summary>
internal sealed class RestoredRun : SortedRun
{
    private readonly ImmutableArray<BackupRow> rows;
    private readonly LogTime time;

    private RestoredRun(byte[] prefix, ImmutableArray<BackupRow> rows, LogTime time)
        : base(prefix, rows[0].Key.Span, rows[^1].Key.Span) => (this.rows, this.time) = (rows, time);

    public override int Count => rows.Length;

    /// <param name="rows">At least one row.</param>
    /// <param name="time">The shard's time, from which the rows' times to live count.</param>
    /// <returns>Null if the keys do not ascend.</returns>
    public static RestoredRun? Of(byte[] prefix, ImmutableArray<BackupRow> rows, LogTime time)
    {
        for (var place = 1; place < rows.Length; place++)
        {
            if (rows.ItemRef(place - 1).Key >= rows.ItemRef(place).Key)
            {
                return null;
            }
        }

        return new RestoredRun(prefix, rows, time);
    }

    public override ReadOnlySpan<byte> KeyAt(int place) => rows.ItemRef(place).Key.Span;

    public override int RowBytesAt(int place) =>
        ValueRow.HeaderBytesFor(ExpiryAt(place)) + rows.ItemRef(place).Value.Length;

    public override LogTime? ExpiryAt(int place) =>
        rows.ItemRef(place).ExpiresIn is null ? null : time.After(rows.ItemRef(place).ExpiryMilliseconds);

    public override ReadOnlySpan<byte> RowAt(int place, ref byte[] buffer)
    {
        ref readonly var row = ref rows.ItemRef(place);
        var stored = Room(ref buffer, RowBytesAt(place));
        row.Value.Span.CopyTo(stored[ValueRow.WriteHeader(stored, row.Revision, ExpiryAt(place))..]);
        return stored;
    }
}
