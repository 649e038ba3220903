using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Lists the rows of one persistence ID, in pages that are as large as the <see cref="ReadBudget"/> allows.
/// Dispose it when the last page has been consumed.</summary>
/// <param name="wanted">The most events that the reader needs.</param>
internal sealed class EventPages(StoreCalls store, EntityKeys entity, long from, long wanted) : IDisposable
{
    private const int RowsMax = 1000;

    /// <summary>The first page of a reader without a turn. The sizes of the rows are not known yet.</summary>
    private const int FewRows = 16;

    /// <summary>What the pages after the first should have. A reader holds two of them.</summary>
    private const int PageBytes = 512 << 10;

    /// <summary>A row's key has its last number, so the row with the last wanted event may lie beyond that number.
    /// </summary>
    private readonly Scan _scan = new(entity.Events.Between(from)) { Limit = (int)Math.Min(RowsMax, wanted) };

    private IDisposable? _turn;

    public Task<Scanned> FirstAsync() => ReadAsync(wanted <= FewRows || HasTurn() ? _scan : _scan with { Limit = FewRows });

    public Task<Scanned> AfterAsync(Scanned page, Key next) => ReadAsync(_scan with
    {
        // Copied, because a slice would keep the whole page in memory.
        After = Key.Of(next.Span.ToArray()),
        Limit = (int)Math.Clamp(
            (HasTurn() ? PageBytes : ReadBudget.FewBytes) * (long)page.Rows.Length
                / (1 + page.Rows.Sum(row => row.Value.Length)),
            1,
            _scan.Limit),
    });

    public void Dispose() => _turn?.Dispose();

    private bool HasTurn() => (_turn ??= ReadBudget.Events.TryTake(store.Cancellation)) is not null;

    private Task<Scanned> ReadAsync(Scan scan) =>
        LargeReads.Shared.RunAsync(store, entity.Partition, () => store.ExpectAsync<Scanned>(scan));
}
