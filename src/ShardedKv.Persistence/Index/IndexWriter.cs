using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Merges the outboxes of all partitions into the index.</summary>
/// <remarks>
/// <para>
/// Events get their offsets after they were committed, and the pages are written together with the positions in the
/// outboxes. So an offset is never filled in later, and no event is indexed twice. Each update compares the revision of
/// the state, which makes a second writer harmless.
/// </para>
/// <para>
/// Each round first reads the tips of all partitions. Whatever was acknowledged before a row that the round takes is
/// then known to it, and merging by stamps puts that first.
/// </para>
/// </remarks>
internal sealed class IndexWriter
{
    private readonly StoreCalls _store;
    private readonly JournalKeys _keys;
    private readonly OutboxBuffer[] _outboxes;
    private readonly OutboxTrimmer _trimmer;
    private readonly IndexState _state;
    private readonly List<(int Partition, Key Key)> _uncommitted = [];
    private Revision? _stateRevision;

    private IndexWriter(StoreCalls store, JournalKeys keys, IndexState state, Revision? stateRevision)
    {
        (_store, _keys, _state, _stateRevision) = (store, keys, state, stateRevision);
        _trimmer = new OutboxTrimmer(store, keys);
        _outboxes = [.. keys.Partitions.Select(partition => new OutboxBuffer(
            new OutboxFeed(store, keys, partition, state.Positions[partition.Number]).ReadAsync().GetAsyncEnumerator(),
            leftovers => _trimmer.Add(partition.Number, leftovers)))];
    }

    /// <summary>Runs until it is cancelled or fails.</summary>
    /// <exception cref="JobTakenOverException">Another process has updated the index.</exception>
    public static async Task RunAsync(StoreCalls store, JournalKeys keys, IndexPace pace)
    {
        var (state, stored) = await IndexProgress.StateAsync(store, keys).ConfigureAwait(false);
        IndexProgress.JumpIfRestored(state, stored);
        var writer = new IndexWriter(store, keys, state, stored?.Revision);
        while (true)
        {
            await writer.WaitForRowsAsync().ConfigureAwait(false);
            var pause = pace.RestAsync();
            await writer.RunRoundAsync().ConfigureAwait(false);
            await pause.ConfigureAwait(false);
        }
    }

    private async Task WaitForRowsAsync()
    {
        while (true)
        {
            Array.ForEach(_outboxes, outbox => outbox.Collect());
            await _trimmer.TrimAsync(_state).ConfigureAwait(false);
            if (_outboxes.Any(outbox => outbox.First is not null))
            {
                return;
            }

            var fetches = _outboxes.Select(outbox => outbox.Fetched);
            await Task.WhenAny(_trimmer.HasWork ? fetches.Append(_trimmer.Ready) : fetches).ConfigureAwait(false);
        }
    }

    private async Task RunRoundAsync()
    {
        var began = Stamps.Next();
        long[] seen = [.. _outboxes.Select(outbox => outbox.Through)];
        var tips = await IndexProgress.TipsAsync(_store, _keys).ConfigureAwait(false);
        var update = new IndexUpdate(_keys.Index, _state);
        var isChanged = false;
        while (await NextPartitionAsync(began, seen, tips).ConfigureAwait(false) is { } partition)
        {
            if (update.IsFull)
            {
                await CommitAsync(update).ConfigureAwait(false);
                update = new IndexUpdate(_keys.Index, _state);
            }

            var item = _outboxes[partition].Take();
            update.Add(partition, item);
            isChanged = true;
            if (item.Key is { } key)
            {
                _uncommitted.Add((partition, key));
            }
        }

        if (isChanged)
        {
            await CommitAsync(update).ConfigureAwait(false);
        }
    }

    /// <param name="seen">The rows up to these revisions existed before the tips were read, whatever their stamps say.
    /// </param>
    /// <returns>The partition whose row comes next, or null if the remaining rows are younger than the round.</returns>
    private async ValueTask<int?> NextPartitionAsync(long began, long[] seen, long[] tips)
    {
        while (FetchesUpTo(tips) is { } fetches)
        {
            await Task.WhenAll(fetches).ConfigureAwait(false);
            Array.ForEach(_outboxes, outbox => outbox.Collect());
        }

        var (oldest, oldestStamp, isDue) = (0, long.MaxValue, false);
        for (var partition = 0; partition < _outboxes.Length; partition++)
        {
            if (_outboxes[partition].First is { } first)
            {
                isDue |= first.Revision <= seen[partition] || first.Stamp <= began;
                (oldest, oldestStamp) = first.Stamp < oldestStamp ? (partition, first.Stamp) : (oldest, oldestStamp);
            }
        }

        return isDue ? oldest : null;
    }

    /// <returns>Null if the next row of every partition is known, or is known to be newer than its tip.</returns>
    private List<Task>? FetchesUpTo(long[] tips)
    {
        List<Task>? fetches = null;
        for (var partition = 0; partition < _outboxes.Length; partition++)
        {
            if (_outboxes[partition] is { First: null } outbox && outbox.Through <= tips[partition])
            {
                (fetches ??= []).Add(outbox.Fetched);
            }
        }

        return fetches;
    }

    private async Task CommitAsync(IndexUpdate update)
    {
        var transaction = new Transaction(
            [StoreCalls.Unchanged(_keys.Index.State, _stateRevision)], [.. update.Operations()], []);
        _stateRevision = await _store.ExpectAsync<TransactionDone>(transaction).ConfigureAwait(false)
            is { Conflict: null, Replies: [.., Done state] }
            ? state.Revision
            : throw new JobTakenOverException();
        _uncommitted.ForEach(row => _trimmer.Add(row.Partition, [row.Key]));
        _uncommitted.Clear();
        await _trimmer.TrimAsync(_state).ConfigureAwait(false);
    }
}
