using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;

namespace ShardedKv.Actors.Tests.Status;

public sealed class LoadTests
{
    [Fact]
    public void A_report_has_the_last_five_complete_seconds_of_all_nodes()
    {
        var (one, other) = (new RequestLoad(), new RequestLoad());
        for (var second = 100; second <= 108; second++)
        {
            for (var request = 0; request < 99; request++)
            {
                one.Answered(second, new ShardId(7), isWrite: request < 33, milliseconds: 1);
            }

            other.Answered(second, null, isWrite: false, milliseconds: 400, hasFailed: true);
        }

        IReadOnlyList<LoadReport> nodes = [one.Report(108), other.Report(108)];

        var all = LoadReport.RowOf(nodes)!;
        Assert.Equal((100, 33, 4.99), (all.RequestsPerSecond, all.WritesPerSecond, all.MeanMs));
        Assert.Equal(1, all.FailuresPerSecond);
        Assert.InRange(all.P50Ms!.Value, 0.85, 1.15);
        Assert.InRange(all.P99Ms!.Value, 0.85, 1.15);
        Assert.InRange(LoadReport.RowOf([nodes[1]])!.P50Ms!.Value, 340, 460);
        Assert.Equal([new KeyValuePair<int, LoadRow>(7, new LoadRow(99, 33, 1))], LoadReport.ShardsOf(nodes));
    }

    [Fact]
    public void After_a_pause_nothing_is_told_of_before()
    {
        var load = new RequestLoad();
        load.Answered(100, new ShardId(1), isWrite: true, milliseconds: 1);

        Assert.Null(LoadReport.RowOf([load.Report(100)]));
        Assert.NotNull(LoadReport.RowOf([load.Report(105)]));
        Assert.Null(LoadReport.RowOf([load.Report(106)]));
        Assert.Empty(load.Report(106).Shards);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.049)]
    [InlineData(3.7)]
    [InlineData(59_999)]
    public void A_time_is_at_most_its_places_bound_and_above_the_one_before(double milliseconds)
    {
        var place = LoadReport.PlaceOf(milliseconds);

        Assert.True(milliseconds <= LoadReport.BoundOf(place) * 1.000001);
        Assert.True(place == 0 || milliseconds > LoadReport.BoundOf(place - 1) * 0.999999);
        Assert.Equal(LoadReport.TimesMax - 1, LoadReport.PlaceOf(1e12));
    }
}
