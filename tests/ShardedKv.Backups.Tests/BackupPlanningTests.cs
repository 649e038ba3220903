using System.Collections.Immutable;

namespace ShardedKv.Backups.Tests;

public sealed class BackupPlanningTests
{
    private static readonly DateTimeOffset Midnight = new(2027, 1, 31, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void With_a_point_each_minute_for_a_week_a_change_is_written_a_few_times()
    {
        const int points = 7 * 24 * 60;
        var id = PointId.At(Midnight, 0).ToString();
        ImmutableArray<Layer> layers = [new(id, 100 * points, 0)];
        var written = 0L;
        for (var point = 0; point < points; point++)
        {
            var kept = Layers.BaseOfNext(layers, Midnight);
            var bytes = 1 + layers.Skip(kept.Length).Sum(layer => layer.RowsBytes);
            (layers, written) = (kept.Add(new Layer(id, bytes, 0)), written + bytes);
            Assert.InRange(layers.Length, 2, Layers.CountMax);
        }

        Assert.InRange((double)written / points, 1, 8);
    }

    [Fact]
    public void The_newest_point_stays_however_old_it_is()
    {
        var first = new PointName(default, PointId.At(Midnight, 0), null);
        var second = new PointName(default, PointId.At(Midnight.AddHours(1), 0), first.Id);

        var retention = Retention.Of([first, second], Midnight.AddYears(1));

        Assert.Equal(first, Assert.Single(retention.Expired));
        Assert.Equal(second, Assert.Single(retention.Roots));
        Assert.Equal(second, PointName.Parse(second.Manifest));
        Assert.Null(PointName.Parse(second.Manifest + ".tmp"));
    }

    [Fact]
    public void Each_interval_gets_one_point_and_failures_are_retried_ever_more_slowly()
    {
        var schedule = new BackupSchedule(TimeSpan.FromHours(1));
        Assert.True(schedule.IsDue(Midnight));
        schedule.Succeeded(Midnight.AddMinutes(50));
        Assert.False(schedule.IsDue(Midnight.AddMinutes(59)));
        Assert.True(schedule.IsDue(Midnight.AddMinutes(60)));

        var pauses = Enumerable.Range(0, 8).Select(_ => schedule.Failed(Midnight.AddMinutes(60)).TotalSeconds);

        Assert.Equal([5, 10, 20, 40, 80, 160, 300, 300], pauses.ToArray());
        Assert.False(schedule.IsDue(Midnight.AddMinutes(64)));
        Assert.True(schedule.IsDue(Midnight.AddMinutes(65)));
    }
}
