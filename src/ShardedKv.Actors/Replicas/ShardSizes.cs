using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Replicas;

/// <summary>Schedules the counting of a group's shards while the replica leads. The status shows the sizes, and the
/// controller balances shards by them. The counting runs outside the actor, in time slices that take a bounded share of
/// one thread.</summary>
internal sealed class ShardSizes(GroupStore store, Action<Action> onDisk)
{
    /// <summary>After each time slice, the counting pauses for this many times the slice's duration.</summary>
    private const int PauseFactor = 50;

    private static readonly TimeSpan SliceMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PassPauseMin = TimeSpan.FromSeconds(2);

    /// <summary>The longest pause. A slice that would earn a longer one was delayed by something else.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(10);

    private readonly ShardCounter _counter = new(store);
    private IEnumerator<ShardId>? _pass;
    private long _pausedSince;
    private TimeSpan _pause;
    private volatile bool _isCounting;

    /// <inheritdoc cref="ShardCounter.Sizes"/>
    public ImmutableSortedDictionary<ShardId, RangeSize> Sizes => _counter.Sizes;

    /// <summary>Starts the next time slice if the pause is over. Call it regularly while the replica leads.</summary>
    public void CountWhenDue()
    {
        if (!_isCounting && Stopwatch.GetElapsedTime(_pausedSince) >= _pause)
        {
            _isCounting = true;
            onDisk(RunSlice);
        }
    }

    private void RunSlice()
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
            while (hasMore && Stopwatch.GetElapsedTime(began) < SliceMax);
        }
        catch (Exception failure) when (failure is StoreException or ObjectDisposedException)
        {
            // The store has failed or is closing. It reports a failure to the replica itself.
            hasMore = false;
        }
        finally
        {
            _pass = hasMore ? _pass : null;
            var earned = PauseFactor * Stopwatch.GetElapsedTime(began);
            _pause = TimeSpan.FromTicks(Math.Clamp(earned.Ticks, hasMore ? 0 : PassPauseMin.Ticks, PauseMax.Ticks));
            _pausedSince = Stopwatch.GetTimestamp();
            _isCounting = false;
        }
    }
}
