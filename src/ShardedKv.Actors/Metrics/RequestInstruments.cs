using System.Diagnostics;
using System.Diagnostics.Metrics;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;

namespace ShardedKv.Actors.Metrics;

/// <summary>How many requests were answered, how, and after what time: for the status always, and for the meter while somebody listens to it.</summary>
internal sealed class RequestInstruments
{
    /// <summary>Seconds: from a read that a replica here answers to the longest deadline but one.</summary>
    private static readonly double[] _bounds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

    private readonly Histogram<double> _duration;
    private readonly RequestLoad _load = new();
    private readonly KeySamples _keys = new();
    private readonly KeyValuePair<string, object?>[] _node;
    private int _waiting;

    public RequestInstruments(Meter meter)
    {
        _node = [.. meter.Tags ?? []];
        _duration = meter.CreateHistogram(
            "shardedkv.request.duration", "s",
            "Time from a request's arrival at this node until its reply",
            null, new InstrumentAdvice<double> { HistogramBucketBoundaries = _bounds });
        meter.CreateObservableGauge(
            "shardedkv.requests.waiting", () => new Measurement<int>(Volatile.Read(ref _waiting), _node), "{request}",
            "Number of requests on this node that are waiting for a reply, including watches");
    }

    /// <summary>How many have no answer yet.</summary>
    public int Waiting
    {
        set => Volatile.Write(ref _waiting, value);
    }

    /// <summary>The application moves its entities to the leaders, so the leaders must not follow them too.</summary>
    public bool EntitiesFollowLeaders { get; set; }

    private static long Second => Environment.TickCount64 / 1000;

    /// <summary>What the status shows of them.</summary>
    public LoadReport Load() => _load.Report(Second);

    /// <inheritdoc cref="KeySamples.Busiest"/>
    public HotKey[] BusiestKeys(KeyRange range, int count) => _keys.Busiest(Second, range, count);

    /// <summary>HTTP had no room for a request, so the store never saw it.</summary>
    public void Refused() => _load.Answered(Second, shard: null, isWrite: false, milliseconds: 0, hasFailed: true);

    /// <param name="arrivedAt">As <see cref="Stopwatch"/> counts.</param>
    /// <param name="reply">What the client is told.</param>
    /// <param name="shard">Null: it was asked for keys of several shards, or none was asked.</param>
    public void Answered(KvRequest request, RequestDoor door, long arrivedAt, KvReply reply, ShardId? shard)
    {
        // A watch, or the wait for a lock, lasts until something happens: it has no time of its own.
        if (request.Type.Has(RequestTraits.Waits))
        {
            return;
        }

        var time = Stopwatch.GetElapsedTime(arrivedAt);
        var outcome = RequestWords.OutcomeOf(reply);
        var second = Second;
        _load.Answered(
            second, shard, request.IsWrite, time.TotalMilliseconds, RequestWords.IsFailure(outcome),
            isEntityWrite: request is WriteEntities && door == RequestDoor.Actor && !EntitiesFollowLeaders);
        _keys.Answered(second, arrivedAt + time.Ticks, request);
        if (_duration.Enabled)
        {
            _duration.Record(
                time.TotalSeconds,
                new TagList(_node)
                {
                    { "kind", request.Type.Name },
                    { "door", door == RequestDoor.Http ? "http" : "actor" },
                    { "outcome", outcome },
                });
        }
    }
}
