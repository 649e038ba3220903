using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Store;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Replicas;

/// <summary>
/// Has a group's shards counted while the replica leads, for the status and for the controller, which weighs shards by
/// their sizes. The counting runs beside the actor and takes a bounded share of one thread's time.
/// </summary>
internal sealed class ShardSizes(GroupStore store, Action<Action> onDisk)
{
    /// <summary>After each turn the counting rests so many times as long as the turn took.</summary>
    private const int RestFactor = 50;

    private static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PassPauseMin = TimeSpan.FromSeconds(2);

    /// <summary>A turn that took longer than this allows for was held up by something else.</summary>
    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(10);

    private readonly ShardCounter _counter = new(store);
    private IEnumerator<ShardId>? _pass;
    private long _restingSince;
    private TimeSpan _rest;
    private volatile bool _isCounting;

    /// <inheritdoc cref="ShardCounter.Sizes"/>
    public ImmutableSortedDictionary<ShardId, RangeSize> Sizes => _counter.Sizes;

    /// <summary>To be called at each tick while the replica leads.</summary>
    public void CountWhenDue()
    {
        if (!_isCounting && Stopwatch.GetElapsedTime(_restingSince) >= _rest)
        {
            _isCounting = true;
            onDisk(TakeTurn);
        }
    }

    private void TakeTurn()
    {
        var began = Stopwatch.GetTimestamp();
        var hasMore = false;
        try
        {
            _pass ??= _counter.Pass().GetEnumerator();
            do
            {
                hasMore = _pass.MoveNext();
            }
            while (hasMore && Stopwatch.GetElapsedTime(began) < TurnMax);
        }
        catch (Exception failure) when (failure is StoreException or ObjectDisposedException)
        {
            // The store has failed or is closing, and tells its replica so itself.
            hasMore = false;
        }
        finally
        {
            _pass = hasMore ? _pass : null;
            var earned = RestFactor * Stopwatch.GetElapsedTime(began);
            _rest = TimeSpan.FromTicks(Math.Clamp(earned.Ticks, hasMore ? 0 : PassPauseMin.Ticks, RestMax.Ticks));
            _restingSince = Stopwatch.GetTimestamp();
            _isCounting = false;
        }
    }
}
