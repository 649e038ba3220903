using System.Diagnostics;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>Copies a SQLite store into RocksDB while it is in use. The flusher does it, in steps between its flushes.
/// </summary>
/// <remarks>Rows are copied in key order, and each flush is repeated in the copy for the keys that were copied before.
/// So the copy always equals the file below one key, no snapshot is held, and nothing piles up however long it takes.
/// The file stays the replica's store until the copy is whole and durable; an interruption only discards the copy.
/// </remarks>
internal sealed class StoreConversion(IConversionTurn turn, StoreMemory memory) : IDisposable
{
    private const int StepBytes = 1024 * 1024;
    private const int PageRowsMax = 1024;

    private readonly List<KeyValuePair<byte[], byte[]>> page = [];
    private RocksLoad? load;

    // The copy equals the file below this key.
    private byte[] next = [];
    private long steppedAt;
    private TimeSpan rest;

    public bool IsWhole { get; private set; }

    /// <summary>How long the next step has to wait, to keep within the rate.</summary>
    public TimeSpan Pause =>
        rest - Stopwatch.GetElapsedTime(steppedAt) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    private RocksLoad Load => load ??= new RocksLoad(turn.Path, memory);

    /// <summary>Repeats a table in the copy, before it is written to the file.</summary>
    /// <param name="before">The file without the table.</param>
    public void Repeat(Memtable table, BaseView before) => Load.Change(
        new TableChanges(table, below: next),
        key => before.Deleted.Containing(key) is null ? before.Get(key)?.Length : null);

    /// <summary>Copies the next rows. After the last one the new store is durable at the view's position.</summary>
    /// <param name="view">The file with all that was flushed.</param>
    public void Step(BaseView view)
    {
        steppedAt = Stopwatch.GetTimestamp();
        var (bytes, hasMore) = (0L, true);
        while (hasMore && bytes < StepBytes)
        {
            hasMore = ReadPage(view);
            var pageBytes = page.Sum(row => (long)row.Key.Length + row.Value.Length);
            turn.Grow(pageBytes);
            page.ForEach(row => Load.Add(row.Key, row.Value));
            bytes += pageBytes;
        }

        rest = TimeSpan.FromSeconds((double)bytes / turn.BytesPerSecond);
        if (!hasMore)
        {
            Load.Finish(view.Applied);
            IsWhole = true;
        }
    }

    public void Dispose() => load?.Dispose();

    /// <returns>Whether there may be more rows.</returns>
    private bool ReadPage(BaseView view)
    {
        page.Clear();
        var hidden = view.Deleted.AtOrAfter(next);
        if (hidden is { } covering && covering.Contains(next))
        {
            next = covering.End;
            return true;
        }

        var end = hidden?.First ?? ScrubReader.End;
        var isCut = view.ReadPage(next, excludesFirst: false, end, PageRowsMax, page, int.MaxValue);
        next = isCut ? [.. page[^1].Key, 0] : end;
        return isCut || hidden is not null;
    }
}
