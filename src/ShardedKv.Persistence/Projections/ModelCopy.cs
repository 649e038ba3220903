using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Projections;

/// <summary>Makes the read model that readers see equal to the hidden one, and changes only what differs.</summary>
/// <remarks>Meanwhile the slices write to both models. So a key that they have written needs no copy, and a step only
/// has to check that its hidden keys are still as it has read them.</remarks>
internal sealed class ModelCopy(ProjectionRows rows, StoredProjection stored)
{
    private const int RowsAtOnce = 2_000;

    private readonly HiddenModel _hidden = rows.Keys.HiddenModel(stored.Row.ReadModelPrefix);
    private readonly KvStore _store = KvStore.Of(rows.Store.Store);
    private readonly CancellationToken _stop = rows.Store.Cancellation;

    public async Task RunAsync()
    {
        foreach (var (hidden, visible) in _hidden.Ranges)
        {
            await ModelSteps.RunAsync(DifferencesAsync(hidden, visible), one => one.Bytes, CopyAsync, _stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Walks through both ranges at once, whose keys have the same order.</summary>
    private async IAsyncEnumerable<Difference> DifferencesAsync(KeyRange hidden, KeyRange visible)
    {
        var comparison = new DecidedWrites(_store, _hidden, _stop);
        var olds = RowsOf(visible).GetAsyncEnumerator(_stop);
        await using var disposing = olds.ConfigureAwait(false);
        var hasOld = await olds.MoveNextAsync().ConfigureAwait(false);
        await foreach (var row in RowsOf(hidden).ConfigureAwait(false))
        {
            var key = _hidden.Reveal(row.Key);
            for (; hasOld && olds.Current.Key < key; hasOld = await olds.MoveNextAsync().ConfigureAwait(false))
            {
                yield return Surplus(olds.Current);
            }

            var isThere = hasOld && olds.Current.Key == key;
            if (!isThere || !await comparison.IsSameAsync(row, olds.Current).ConfigureAwait(false))
            {
                var bytes = Math.Max(row.Value.Length, isThere ? olds.Current.Value.Length : 0);
                yield return new(row.Key, row, row.Key.Span.Length + bytes);
            }

            hasOld = isThere ? await olds.MoveNextAsync().ConfigureAwait(false) : hasOld;
        }

        for (; hasOld; hasOld = await olds.MoveNextAsync().ConfigureAwait(false))
        {
            yield return Surplus(olds.Current);
        }

        Difference Surplus(ScannedRow old) => new(_hidden.Hide(old.Key), null, old.Key.Span.Length + old.Value.Length);
    }

    /// <summary>Index entries are left out, because they follow from the values.</summary>
    private IAsyncEnumerable<ScannedRow> RowsOf(KeyRange range) => rows.Store
        .PagesAsync(new Scan(range) { Limit = RowsAtOnce })
        .SelectMany(page => page)
        .Where(row => !CollectionKeys.IsEntry(row.Key.Span));

    private Task CopyAsync(List<Difference> step) => rows.TransactAsync(stored, async transaction =>
    {
        await transaction.ReadAheadAsync(step.Select(one => one.Hidden)).ConfigureAwait(false);
        List<KvWrite> writes = [];
        foreach (var (key, listed, _) in step)
        {
            // A key that a slice has put since needs no copy. Comparing it could hold up this step for long.
            if (!transaction.TryPeek(key, out var now) || now is null || !WasPut(key, listed, now))
            {
                writes.Add(await transaction.ReadAsync(key).ConfigureAwait(false) is { } found
                    ? new Put(key, found.Value) { ExpiresAfter = found.ExpiresIn }
                    : new Delete(key));
            }
        }

        await new DecidedWrites(_store, _hidden, _stop).WriteAsync(transaction, writes).ConfigureAwait(false);
    });

    /// <summary>The upkeep of an index also gives a value a new revision, but it leaves the payload as it is.</summary>
    private static bool WasPut(Key key, ScannedRow? listed, Found now) => listed is not { } before
        || (CollectionKeys.IsValue(key.Span, out _, out _)
            ? !StoredValue.PayloadOf(before.Value).Span.SequenceEqual(StoredValue.PayloadOf(now.Value).Span)
            : !before.Value.Span.SequenceEqual(now.Value.Span));

    /// <param name="Listed">Null if the hidden model had no such key.</param>
    private sealed record Difference(Key Hidden, ScannedRow? Listed, int Bytes);
}
