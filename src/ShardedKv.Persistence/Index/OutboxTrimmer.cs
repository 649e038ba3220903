using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Deletes outbox rows once they are in the index, many in one transaction.</summary>
internal sealed class OutboxTrimmer(StoreCalls store, JournalKeys keys)
{
    /// <summary>Beyond this many rows, the indexer waits for their deletion.</summary>
    private const int WaitingMax = 50_000;

    private const int StepRowsMax = 900;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private List<(int Partition, Key Key)> _waiting = [];

    /// <summary>Completes when <see cref="TrimAsync"/> will start the next deletion.</summary>
    public Task Ready { get; private set; } = Task.CompletedTask;

    public bool HasWork => _waiting.Count > 0;

    public void Add(int partition, IEnumerable<Key> rows) => _waiting.AddRange(rows.Select(row => (partition, row)));

    /// <summary>Starts to delete the waiting rows, unless it has done so within the last second.</summary>
    /// <param name="committed">A state of the index that has all the waiting rows.</param>
    public async Task TrimAsync(IndexState committed)
    {
        if (HasWork && (Ready.IsCompleted || _waiting.Count > WaitingMax))
        {
            await Ready.ConfigureAwait(false);
            Ready = Task.WhenAll(DeleteAsync(_waiting, [.. committed.Positions]), Task.Delay(Interval, store.Cancellation));
            _waiting = [];
        }
    }

    private async Task DeleteAsync(List<(int Partition, Key Key)> rows, long[] positions)
    {
        foreach (var partition in rows.GroupBy(row => row.Partition, row => row.Key))
        {
            var note = new Put(keys.Partitions[partition.Key].Trimmed, JournalKeys.BytesOf(positions[partition.Key]));
            foreach (var some in partition.Chunk(StepRowsMax))
            {
                await store.CommitAsync([], [note, .. some.Select(row => new Delete(row))]).ConfigureAwait(false);
            }
        }
    }
}
