using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;

namespace ShardedKv.Actors.Metrics;

/// <summary>The requests that a node has answered in the last seconds, as a whole and by shard. From any thread.</summary>
internal sealed class RequestLoad
{
    /// <summary>Shards that a report names: the busiest.</summary>
    private const int ShardsMax = 256;

    private const int StripesMax = 32;

    // Each processor counts by itself, so that reads on callers' threads do not wait for each other here.
    private readonly Stripe[] _stripes =
        [.. Enumerable.Range(0, Math.Min(Environment.ProcessorCount, StripesMax)).Select(_ => new Stripe())];

    /// <param name="second">Now, by any clock that only goes forward.</param>
    /// <param name="shard">Null: the request was none of one shard.</param>
    /// <param name="hasFailed">As in <see cref="RequestWords.IsFailure"/>.</param>
    /// <param name="isEntityWrite">As in <see cref="LoadReport.EntityWrites"/>.</param>
    public void Answered(
        long second, ShardId? shard, bool isWrite, double milliseconds, bool hasFailed = false,
        bool isEntityWrite = false)
    {
        var stripe = _stripes[(uint)Thread.GetCurrentProcessorId() % _stripes.Length];
        lock (stripe.Gate)
        {
            var now = stripe.Seconds[second % stripe.Seconds.Length];
            if (now.At != second)
            {
                now.Begin(second);
            }

            now.All.Add(isWrite, milliseconds);
            now.Failures += hasFailed ? 1 : 0;
            now.EntityWrites += isEntityWrite ? 1 : 0;
            now.Times[LoadReport.PlaceOf(milliseconds)]++;
            if (shard is { } one)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(now.Shards, one.Value, out _).Add(isWrite, milliseconds);
            }
        }
    }

    /// <param name="second">Now, by the same clock.</param>
    public LoadReport Report(long second)
    {
        var times = new int[LoadReport.TimesMax];
        var (all, failures, entityWrites) = (default(Tally), 0L, 0L);
        var shards = new Dictionary<int, Tally>();
        foreach (var stripe in _stripes)
        {
            lock (stripe.Gate)
            {
                foreach (var one in stripe.Seconds.Where(one => one.At < second && one.At >= second - LoadReport.Seconds))
                {
                    all.Add(one.All);
                    failures += one.Failures;
                    entityWrites += one.EntityWrites;
                    for (var place = 0; place < times.Length; place++)
                    {
                        times[place] += one.Times[place];
                    }

                    foreach (var (shard, tally) in one.Shards)
                    {
                        CollectionsMarshal.GetValueRefOrAddDefault(shards, shard, out _).Add(tally);
                    }
                }
            }
        }

        return new LoadReport(
            all.Requests, all.Writes, Math.Round(all.Milliseconds, 3),
            [.. times[..(Array.FindLastIndex(times, count => count > 0) + 1)]],
            [.. shards.OrderByDescending(shard => shard.Value.Requests).Take(ShardsMax)
                .Select(shard => new ShardLoadRow(
                    shard.Key, shard.Value.Requests, shard.Value.Writes, Math.Round(shard.Value.Milliseconds, 3)))])
        {
            Failures = failures,
            EntityWrites = entityWrites,
        };
    }

    private sealed class Stripe
    {
        public Lock Gate { get; } = new();

        // One more than is reported, because the current second is not complete.
        public Second[] Seconds { get; } = [.. Enumerable.Range(0, LoadReport.Seconds + 1).Select(_ => new Second())];
    }

    private sealed class Second
    {
        // Its fields are changed in place.
        public Tally All;

        public long At { get; private set; } = long.MinValue;

        public long Failures { get; set; }

        public long EntityWrites { get; set; }

        public int[] Times { get; } = new int[LoadReport.TimesMax];

        public Dictionary<int, Tally> Shards { get; } = [];

        public void Begin(long second)
        {
            At = second;
            All = default;
            Failures = EntityWrites = 0;
            Array.Clear(Times);
            Shards.Clear();
        }
    }

    private struct Tally
    {
        public long Requests { get; private set; }

        public long Writes { get; private set; }

        public double Milliseconds { get; private set; }

        public void Add(bool isWrite, double milliseconds)
        {
            Requests++;
            Writes += isWrite ? 1 : 0;
            Milliseconds += milliseconds;
        }

        public void Add(in Tally other)
        {
            Requests += other.Requests;
            Writes += other.Writes;
            Milliseconds += other.Milliseconds;
        }
    }
}
