using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Node.Data;

/// <summary>Measures journals, collections and queues in the background, and remembers the results. Any thread.
/// </summary>
/// <remarks>A count takes longer as the data grows, so no page waits for one. A counter in the store would instead cost
/// every write. Only what somebody looks at is measured, and only one part at a time.</remarks>
internal sealed class DataSizes(IKvStore store)
{
    /// <summary>With more parts, those that are not being measured are forgotten.</summary>
    private const int RememberedMax = 10_000;

    /// <summary>Further parts are measured when they are next asked for.</summary>
    private const int WaitingMax = 1_000;

    /// <summary>The bytes of a range are estimated from its first rows.</summary>
    private const int SampleRows = 200;

    /// <summary>A result lasts so many times as long as it took, so that an open page adds little load.</summary>
    private const int RestFactor = 30;

    private static readonly TimeSpan LifetimeMin = TimeSpan.FromSeconds(2);

    private readonly StoreCalls _store = new(store, TimeSpan.FromMinutes(1), CancellationToken.None);
    private readonly Dictionary<DataPart, Size> _known = [];
    private readonly HashSet<DataPart> _waiting = [];
    private Task _last = Task.CompletedTask;

    /// <summary>The last result, if there is one. It begins a new measurement if that is old.</summary>
    public DataItemDocument ItemOf(DataPart part)
    {
        lock (_known)
        {
            var size = _known.GetValueOrDefault(part);
            var isOld = size is null || Stopwatch.GetElapsedTime(size.Ended) > size.Lifetime;
            if (isOld && _waiting.Count < WaitingMax && _waiting.Add(part))
            {
                _last = _last.ContinueWith(_ => RenewAsync(part), TaskScheduler.Default).Unwrap();
            }

            return new()
            {
                Kind = part.Kind,
                Name = part.Name,
                Count = size?.Count,
                Bytes = size?.Bytes,
                Failed = size?.Failed,
                MeasuredAt = size?.At,
                Measuring = isOld ? true : null,
            };
        }
    }

    private async Task RenewAsync(DataPart part)
    {
        var began = Stopwatch.GetTimestamp();
        var measuring = MeasureAsync(part);
        await ((Task)measuring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_known)
        {
            if (_known.Count >= RememberedMax)
            {
                _known.Clear();
            }

            // After a failure, the last result stays with its time.
            _waiting.Remove(part);
            var size = measuring.IsCompletedSuccessfully ? measuring.Result : _known.GetValueOrDefault(part) ?? new();
            _known[part] = size with
            {
                Ended = Stopwatch.GetTimestamp(),
                Lifetime = LifetimeMin + (RestFactor * Stopwatch.GetElapsedTime(began)),
            };
        }
    }

    private async Task<Size> MeasureAsync(DataPart part)
    {
        var now = DateTimeOffset.UtcNow;
        if (part.Kind == DataPart.CollectionKind)
        {
            var (values, bytes) = await SumAsync([new CollectionKeys(TextKeys.Of(part.Name)).Values])
                .ConfigureAwait(false);
            return new(now, values, bytes);
        }

        if (part.Kind == DataPart.QueueKind)
        {
            var keys = new ReminderKeys(part.Name);
            var waiting = await SumAsync([KeyRange.Prefix(keys.Waiting(""))]).ConfigureAwait(false);
            var failed = await SumAsync([KeyRange.Prefix(keys.Failed(""))]).ConfigureAwait(false);
            return new(now, waiting.Rows, waiting.Bytes + failed.Bytes, failed.Rows);
        }

        var partitions = (await JournalBrowser.OpenAsync(_store, part.Name).ConfigureAwait(false))?.Keys.Partitions
            ?? [];
        var heads = await SumAsync(partitions.Select(one => one.Heads(""))).ConfigureAwait(false);
        var rows = await SumAsync(
            partitions.SelectMany(one => new[] { one.EventRows, one.KeptRows, one.SnapshotRows, one.Blobs }))
            .ConfigureAwait(false);
        return new(now, heads.Rows, heads.Bytes + rows.Bytes);
    }

    private async Task<(long Rows, long Bytes)> SumAsync(IEnumerable<KeyRange> ranges)
    {
        var (rows, bytes) = (0L, 0.0);
        foreach (var range in ranges)
        {
            var sample = await _store.ExpectAsync<Scanned>(
                new Scan(range) { View = ScanView.Sizes, Limit = SampleRows })
                .ConfigureAwait(false);
            var count = sample.Next is null ? sample.Rows.Length : (await _store
                .ExpectAsync<Scanned>(new Scan(range) { Content = ScanContent.Count }).ConfigureAwait(false)).Count;
            rows += count;
            bytes += count * sample.Rows.Select(row => row.Key.Span.Length + ListedSize.Decode(row.Value.Span).Bytes)
                .DefaultIfEmpty().Average();
        }

        return (rows, (long)bytes);
    }

    private sealed record Size(DateTimeOffset? At = null, long? Count = null, long? Bytes = null, long? Failed = null)
    {
        public long Ended { get; init; }

        public TimeSpan Lifetime { get; init; }
    }
}
