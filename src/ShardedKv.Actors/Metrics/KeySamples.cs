using System.Numerics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;

namespace ShardedKv.Actors.Metrics;

/// <summary>A sample of the keys that a node's requests of the last seconds were for. Any thread.</summary>
/// <remarks>The share of requests that are sampled falls as the load rises, so the work and the memory stay the same.
/// A request that is left out costs two reads and a multiplication, and writes nothing that threads share.</remarks>
internal sealed class KeySamples
{
    /// <summary>At so many samples in one second, every other one is dropped and the share is halved.</summary>
    public const int PerSecondMax = 1_024;

    /// <summary>Spreads the bits of a number over the upper half of the product.</summary>
    private const ulong Scatter = 0x9E3779B97F4A7C15;

    private readonly Lock _gate = new();

    // One more than is reported, because the current second is not complete.
    private readonly Second[] _seconds = [.. Enumerable.Range(0, LoadReport.Seconds + 1).Select(_ => new Second())];
    private long _now;

    // One request in so many is sampled. It is a power of two.
    private int _stride = 1;

    /// <param name="second">Now, by any clock that only goes forward.</param>
    /// <param name="chance">A number that differs from one request to the next, such as a precise time.</param>
    public void Answered(long second, long chance, KvRequest request)
    {
        if (second > Volatile.Read(ref _now))
        {
            Begin(second);
        }

        var (stride, random) = (Volatile.Read(ref _stride), (uint)(((ulong)chance * Scatter) >> 32));
        if ((random & (stride - 1)) == 0 && request is not (Restore or { Type.Subject: Subject.Entities }))
        {
            Add(request, stride);
        }
    }

    /// <param name="second">Now, by the same clock.</param>
    /// <returns>The busiest keys of the last <see cref="LoadReport.Seconds"/>, the busiest first.</returns>
    public HotKey[] Busiest(long second, KeyRange range, int count)
    {
        HotKey[] samples;
        lock (_gate)
        {
            samples = [.. _seconds.Where(one => one.At < second && one.At >= second - LoadReport.Seconds)
                .SelectMany(one => one.Samples)];
        }

        return [.. HotKey.Sum(samples.Where(sample => range.Contains(Key.Of(sample.Key)))).Take(count)];
    }

    private void Begin(long second)
    {
        lock (_gate)
        {
            if (second <= _now)
            {
                return;
            }

            // The next second begins with the share that would have filled half of the last one's sample.
            var (last, next) = (_seconds[_now % _seconds.Length], _seconds[second % _seconds.Length]);
            var requests = second == _now + 1 ? (long)last.Samples.Count * _stride : 0;
            _stride = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(2 * requests / PerSecondMax, 1, 1 << 30));
            next.Samples.Clear();
            _now = next.At = second;
        }
    }

    /// <summary>One key of a request with several stands for them all.</summary>
    private void Add(KvRequest request, int stride)
    {
        Touch[] keys = [.. request.Footprint.Where(touch => touch.Subject == Subject.Key)];
        var touch = keys.Length == 0 ? default : keys[Random.Shared.Next(keys.Length)];
        if (touch.Key.Memory.IsEmpty || ReservedKeys.Contains(touch.Key.Span))
        {
            return;
        }

        var rate = (double)stride * keys.Length / LoadReport.Seconds;
        var sample = new HotKey(touch.Key.Span.ToArray(), rate, touch.Access.HasFlag(Access.Write) ? rate : 0);
        lock (_gate)
        {
            var now = _seconds[_now % _seconds.Length];
            now.Samples.Add(sample);
            if (now.Samples.Count == PerSecondMax)
            {
                now.Halve();
                _stride *= 2;
            }
        }
    }

    private sealed class Second
    {
        public long At { get; set; } = long.MinValue;

        public List<HotKey> Samples { get; private set; } = [];

        /// <summary>Keeps one of each two by chance, so that keys which take turns are not favored.</summary>
        public void Halve() => Samples =
        [
            .. Samples.Chunk(2)
                .Select(pair => pair[Random.Shared.Next(2)])
                .Select(kept => new HotKey(kept.Key, 2 * kept.RequestsPerSecond, 2 * kept.WritesPerSecond)),
        ];
    }
}
