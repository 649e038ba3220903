using System.Collections.Concurrent;
using System.Diagnostics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Traces;

/// <remarks>A listener makes every request of the process allocate more, which other tests measure.</remarks>
[CollectionDefinition(nameof(TraceTests), DisableParallelization = true)]
[Collection(nameof(TraceTests))]
public sealed class TraceTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task A_write_is_followed_from_its_caller_to_the_log_of_every_replica()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var key = Key.FromText("k");
        foreach (var node in (int[])[0, 1, 2])
        {
            // A node's first write to a shard may take two entries: the first learns the shard's time.
            Assert.IsType<Done>(await cluster.AskUntilDoneAsync(node, new Put(key, "before"u8.ToArray())));
        }

        using var order = new Activity("order") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.SetIdFormat(ActivityIdFormat.W3C).Start();
        using var spans = new Spans(order.TraceId);

        // Through each node, so that two of the three ask another one.
        foreach (var node in (int[])[0, 1, 2])
        {
            Assert.IsType<Done>(await cluster[node].Store.AskAsync(new Put(key, "value"u8.ToArray())));

            // A follower that lags would write two entries at once, with one span.
            await spans.EndedAsync("log", 3 * (node + 1));
        }

        await spans.EndedAsync("put", 3);
        await spans.EndedAsync("commit", 3);
        var puts = spans.Of("put");
        var commits = spans.Of("commit");
        Assert.All(puts, put => Assert.Equal((order.SpanId, "ok", "1"), (put.ParentSpanId, put.GetTagItem("shardedkv.outcome"), put.GetTagItem("shardedkv.attempts")?.ToString())));
        Assert.Equal(puts.Select(put => put.SpanId.ToHexString()).Order(), commits.Select(commit => commit.ParentSpanId.ToHexString()).Order());
        foreach (var commit in commits)
        {
            var nodes = spans.Of("log").Where(log => log.ParentSpanId == commit.SpanId).Select(log => log.GetTagItem("shardedkv.node")).Order();
            Assert.Equal(["n1", "n2", "n3"], nodes);
        }
    }

    [Fact]
    public async Task Nobody_follows_what_is_not_sampled()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        using var order = new Activity("order").SetIdFormat(ActivityIdFormat.W3C).Start();
        using var spans = new Spans(order.TraceId);

        Assert.IsType<Done>(await cluster[0].Store.AskAsync(new Put(Key.FromText("k"), "value"u8.ToArray())));

        Assert.Empty(spans.Of("put"));
        Assert.Empty(spans.Of("log"));
    }

    /// <summary>Those of one trace that have ended.</summary>
    private sealed class Spans : IDisposable
    {
        private readonly ConcurrentQueue<Activity> _ended = new();
        private readonly ActivityListener _listener;

        public Spans(ActivityTraceId trace)
        {
            _listener = new ActivityListener
            {
                ShouldListenTo = source => source.Name == "ShardedKv",
                Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
                ActivityStopped = _ended.Enqueue,
            };
            ActivitySource.AddActivityListener(_listener);
        }

        public IReadOnlyList<Activity> Of(string name) => [.. _ended.Where(span => span.OperationName == name)];

        public async Task EndedAsync(string name, int count)
        {
            using var patience = new CancellationTokenSource(Patience);
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            while (Of(name).Count < count)
            {
                await timer.WaitForNextTickAsync(patience.Token);
            }
        }

        public void Dispose() => _listener.Dispose();
    }
}
