using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Tests.Routing;

public sealed class DistantWatchTests
{
    [Fact]
    public void A_watch_with_a_short_deadline_gives_distant_shards_four_round_trips_to_reply()
    {
        var (bench, range) = (new WatchBench(), KeyRange.Prefix("a"));
        var from = bench.Begin(range);
        bench.Measure(roundTrip: 150);
        bench.Loses = _ => true;
        bench.Ask("short", new Watch(range) { From = from }, TimeSpan.FromMilliseconds(50));

        bench.Pass(TimeSpan.FromMilliseconds(500));
        Assert.Null(bench.AnswerTo("short"));
        bench.Pass(TimeSpan.FromMilliseconds(200));

        Assert.IsType<Unavailable>(bench.AnswerTo("short"));
    }
}
