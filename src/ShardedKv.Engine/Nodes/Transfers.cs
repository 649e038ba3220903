using ShardedKv.Core.Status;

namespace ShardedKv.Engine.Nodes;

/// <summary>Measures the transfers of one kind that a node receives: the snapshots that it fetches, or the shards that
/// it copies. Times are as in <see cref="RecentRate"/>.</summary>
internal sealed class Transfers
{
    /// <summary>Shard copies are looked at on each tick, so what one has at the first look took up to this long.
    /// </summary>
    private const long TickMs = 1_000;

    private readonly SortedDictionary<(int Group, long Item), (TransferRow Row, RecentRate Rate)> running = [];
    private RecentRate all = new(0);

    /// <summary>Records how far a transfer is. A count that has fallen has started again from zero.</summary>
    public void Record(TransferRow row, long now)
    {
        if (!running.TryGetValue((row.Group, row.Item), out var before) || row.Bytes < before.Row.Bytes)
        {
            var began = row.Bytes > 0 ? now - TickMs : now;

            // The time in which the node had nothing to receive says nothing about its speed.
            all = all.IsStalled(now) ? new RecentRate(began) : all;
            before = (row with { Bytes = 0 }, new RecentRate(began));
        }

        before.Rate.Add(row.Bytes - before.Row.Bytes, now);
        all.Add(row.Bytes - before.Row.Bytes, now);
        running[(row.Group, row.Item)] = (row, before.Rate);
    }

    /// <summary>Forgets transfers that have ended. Their bytes still count for the node's rate.</summary>
    public void Remove(Func<TransferRow, bool> hasEnded)
    {
        foreach (var (row, _) in running.Values.Where(transfer => hasEnded(transfer.Row)).ToList())
        {
            running.Remove((row.Group, row.Item));
        }
    }

    /// <returns>Null if the node is receiving nothing, and has not just done so.</returns>
    public TransferReport? Report(long now) => running.Count == 0 && all.PerSecond(now) is null ? null : new(
        [.. running.Values.Select(transfer => transfer.Row with { PerSecond = transfer.Rate.PerSecond(now) })],
        all.PerSecond(now));
}

/// <summary>Describes a node's transfers of one kind in its report. The member names are sent as JSON.</summary>
/// <param name="PerSecond">The recent rate of all of them together, or null if there is none.</param>
internal sealed record TransferReport(IReadOnlyList<TransferRow> Rows, double? PerSecond)
{
    public TransferRow? Find(int group, long item) =>
        Rows.FirstOrDefault(row => row.Group == group && row.Item == item);
}

/// <param name="Item">The number of the replica that fetches a snapshot, or of the shard that is copied.</param>
/// <param name="TotalBytes">0 for a shard, whose size only its source knows.</param>
internal sealed record TransferRow(int Group, long Item, long Bytes, long TotalBytes = 0, double? PerSecond = null);
