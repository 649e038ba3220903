using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Restoring;

/// <summary>Gives one shard of the target the backup's rows for it, one request after another. It keeps the rows of one
/// request in memory.</summary>
internal sealed class ShardRestorer(
    IBackupCluster cluster, StoredBackup backup, RestorePlan plan, RestoreId id, bool overwrite, RestoreRequestSize size,
    Action<long> progress)
{
    private readonly List<BackupRow> _rows = [];
    private readonly List<BackupRow> _records = [];
    private BackupSum _sum;
    private int _rowBytes;
    private long _there;
    private long _passed;

    /// <summary>Once it has run: the backup's keys for this shard. A large value counts once.</summary>
    public long Keys { get; private set; }

    private int RowBytesMax => size.Bytes - RestoreCodec.HeadBytesMax;

    /// <param name="recordsLast">Leaves the records of large values to <see cref="FinishAsync"/>.</param>
    /// <returns>What the shard's rows add up to, were they the backup's alone.</returns>
    public async Task<BackupSum> RunAsync(bool recordsLast, CancellationToken cancellation)
    {
        _there = (await cluster.RestoreAsync(Part(0, rows: 0), cancellation).ConfigureAwait(false))!.Value;
        foreach (var source in plan.Sources)
        {
            await foreach (var block in backup.ReadAsync(source, cancellation).ConfigureAwait(false))
            {
                TakeAll(block, recordsLast);
                await SendAsync(isAll: false, cancellation).ConfigureAwait(false);
            }
        }

        await SendAsync(isAll: true, cancellation).ConfigureAwait(false);
        return _sum;
    }

    /// <summary>Writes the records of large values. Call it when every shard has its other rows: nodes find parts by
    /// these records, and delete the parts of a record whose key they do not find.</summary>
    public async ValueTask FinishAsync(CancellationToken cancellation)
    {
        _records.ForEach(Take);
        await SendAsync(isAll: true, cancellation).ConfigureAwait(false);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void TakeAll(ImmutableArray<BackupRow> block, bool recordsLast)
    {
        foreach (ref readonly var row in block.AsSpan())
        {
            if (!plan.Takes(row.Key))
            {
                continue;
            }

            _sum = _sum.With(row);
            Keys += ObjectKeys.KeyCountOf(row.Key);
            if (recordsLast && ObjectKeys.IsRecord(row.Key))
            {
                // Copied, because a slice would keep its whole block in memory.
                _records.Add(row with { Key = Key.Of(row.Key.Span.ToArray()), Value = row.Value.ToArray() });
            }
            else
            {
                Take(row);
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Take(BackupRow row)
    {
        // Of a restore that was broken off: the shard has it.
        if (++_passed <= _there)
        {
            progress(1);
            return;
        }

        _rows.Add(row);
        _rowBytes += RestoreCodec.SizeOf(row);
    }

    /// <param name="isAll">False keeps the rows that do not fill a request.</param>
    private async ValueTask SendAsync(bool isAll, CancellationToken cancellation)
    {
        while (_rowBytes > (isAll ? 0 : RowBytesMax))
        {
            await SendSomeAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Sends one request, with as many rows as fit.</summary>
    private async Task SendSomeAsync(CancellationToken cancellation)
    {
        var (before, bytesMax, sentAt) = (_there, RowBytesMax, Stopwatch.GetTimestamp());
        var (rows, bytes) = CountFitting(bytesMax);
        if (await cluster.RestoreAsync(Part(before, rows), cancellation).ConfigureAwait(false) is not { } now)
        {
            size.StaySmall();
            return;
        }

        size.Answered(bytes, Stopwatch.GetElapsedTime(sentAt));
        if (now <= before)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"shard {plan.Target.Shard} reports {now} rows of this restore after {before} were sent: "
                + "another restore has started on that shard.");
        }

        // A second run of the same restore may have come in between; then the shard has more than was sent here.
        var done = (int)Math.Min(now - before, _rows.Count);
        progress(done);
        _there = before + done;
        _rowBytes -= done == rows ? bytes : _rows.Take(done).Sum(RestoreCodec.SizeOf);
        _rows.RemoveRange(0, done);
    }

    /// <summary>Counts the first rows that fit into a request, which is at least one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private (int Rows, int Bytes) CountFitting(int bytesMax)
    {
        var (rows, bytes) = (0, 0);
        foreach (ref readonly var row in CollectionsMarshal.AsSpan(_rows))
        {
            var size = RestoreCodec.SizeOf(row);
            if (rows > 0 && bytes + size > bytesMax)
            {
                break;
            }

            (rows, bytes) = (rows + 1, bytes + size);
        }

        return (rows, bytes);
    }

    private Restore Part(long after, int rows) =>
        new(id, new ShardId(plan.Target.Shard), plan.Target.Range, plan.Restart, after, overwrite, [])
        {
            Packed = RowPacker<BackupRow>.Pack(CollectionsMarshal.AsSpan(_rows)[..rows]),
            Follows = plan.Follows,
        };
}
