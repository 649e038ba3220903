using Akka.Streams;
using Akka.Streams.Dsl;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

public sealed class StreamTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task Writes_of_one_key_keep_their_order_through_retries()
    {
        var (started, changes) =
            _store.Changes("k0").Take(10).ToMaterialized(Sink.Seq<KvChange>(), Keep.Both).Run(Sys);
        await started.WaitAsync(Patience);
        _store.AnswerNext(new Busy(TimeSpan.FromMilliseconds(100)), request => request is Put);

        var stored = await Source.From(Enumerable.Range(0, 30)).Select(number => ($"k{number % 3}", number))
            .Via(_store.Puts<int>()).RunWith(Sink.Seq<KvEntry<int>>(), Sys);

        Assert.Equal(Enumerable.Range(0, 30), stored.Select(entry => entry.Value));
        Assert.Equal(
            Enumerable.Range(0, 10).Select(number => 3 * number),
            (await changes.WaitAsync(Patience)).Select(change => change.ValueAs<int>()));
        var entries = await _store.Entries<int>("k").RunWith(Sink.Seq<KvEntry<int>>(), Sys);
        Assert.Equal([27, 28, 29], entries.Select(entry => entry.Value));
    }

    [Fact]
    public async Task A_write_that_waits_holds_the_source_back_and_its_failure_ends_the_stream()
    {
        _store.AnswerNext(new Busy(TimeSpan.FromMilliseconds(200)), request => request.Key.ToString() == "k0");
        _store.AnswerNext(new ReadOnly("the disks are full"), request => request.Key.ToString() == "k0");

        await Assert.ThrowsAsync<KvUnavailableException>(() => Source.From(Enumerable.Range(0, 1000))
            .Select(number => ($"k{number}", number)).Via(_store.Puts<int>(parallelism: 4))
            .RunWith(Sink.Ignore<KvEntry<int>>(), Sys));

        Assert.InRange(await _store.CountAsync("k"), 0, 3);
    }

    [Fact]
    public async Task A_watch_that_cannot_start_fails_its_task()
    {
        _store.AnswerNext(new Rejected(RejectReason.FeatureLevel, "not yet"));

        var started = _store.Changes("").To(Sink.Ignore<KvChange>()).Run(Sys);

        await Assert.ThrowsAsync<KvRejectedException>(() => started.WaitAsync(Patience));
    }
}
