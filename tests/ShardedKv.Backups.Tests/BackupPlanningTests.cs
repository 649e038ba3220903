using System.Collections.Immutable;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Scheduling;

namespace ShardedKv.Backups.Tests;

public sealed class BackupPlanningTests
{
    private static readonly DateTimeOffset Midnight = new(2027, 1, 31, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public void With_a_point_each_minute_for_a_week_a_change_is_written_a_few_times()
    {
        const int points = 7 * 24 * 60;
        var id = PointId.At(Midnight, 0).ToString();
        ImmutableArray<Layer> layers = [new(id, 100 * points, 0)];
        var written = 0L;
        for (var point = 0; point < points; point++)
        {
            var kept = Layers.BaseOfNext(layers);
            var bytes = 1 + layers.Skip(kept.Length).Sum(layer => layer.RowsBytes);
            (layers, written) = (kept.Add(new Layer(id, bytes, 0)), written + bytes);
            Assert.InRange(layers.Length, 2, Layers.CountMax);
        }

        Assert.InRange((double)written / points, 1, 8);
    }

    [Fact]
    public void The_newest_point_stays_however_old_it_is()
    {
        var points = Measured(0, 1);

        Assert.Equal(points[0], Assert.Single(PointHistory.Expired(points, TimeSpan.FromDays(365), Hour)));
        Assert.Equal(points[1], PointName.Parse(points[1].Manifest));
        Assert.Null(PointName.Parse(points[1].Manifest + ".tmp"));
    }

    [Fact]
    public void The_labels_of_wall_clocks_change_neither_the_order_nor_what_expires()
    {
        var points = Measured(0, 720, 2, -720, 4);

        Assert.Equal(points, PointHistory.Order([.. points.OrderBy(point => point.Id.Time)]));
        Assert.Equal(points[..2], PointHistory.Expired(points, 2.5 * Hour, Hour));
    }

    [Fact]
    public void A_point_of_a_second_leader_that_nothing_builds_on_does_not_make_earlier_ones_expire()
    {
        var first = Measured(0)[0];

        // Both were taken after five hours, but the second leader had just restarted and had measured only one.
        var beside = PointName.At(Hour, default, PointId.At(Midnight, 2), first);
        var newest = PointName.At(5 * Hour, default, PointId.At(Midnight, 3), first);

        Assert.Empty(PointHistory.Expired([first, beside, newest], 2 * Hour, Hour));
        Assert.Equal([first, beside], PointHistory.Expired([first, beside, newest], 5 * Hour, Hour));
    }

    [Theory]
    [InlineData(new[] { 0, 1, 2, 3, -720 }, 1, 1)]
    [InlineData(new[] { 0, 1, 2, -720, 4 }, 1, 1)]
    [InlineData(new[] { 0, 720, 2, 3, 4 }, 3, 3)]
    [InlineData(new[] { 0, 720, 2, 3, 4 }, 2, 2)]
    [InlineData(new[] { 0, 1, 2, -720, -719, -718, -717 }, 1, 1)]
    [InlineData(new[] { 0, 1, -720, -719, -718, -717 }, 1, 1)]
    [InlineData(new[] { 0, 1, 2, 1, 2 }, 1, 1)]
    [InlineData(new[] { 1, 2, 3 }, 0, -1)]
    public void A_time_finds_no_point_with_later_writes_among_wrong_labels(int[] labels, int hour, int expected)
    {
        var points = Measured(labels);

        Assert.Equal(expected, points.IndexOf(PointHistory.Until(points, Midnight.AddHours(hour))!));
    }

    [Fact]
    public void The_points_of_earlier_versions_follow_their_parents_and_come_first()
    {
        var first = Earlier(0, null);
        var (future, second) = (Earlier(48, first), Earlier(2, first));
        var third = Earlier(3, second);
        var measured = PointName.At(TimeSpan.FromMinutes(30), default, PointId.At(Midnight.AddYears(-1), 9), third);

        var ordered = PointHistory.Order([measured, future, third, second, first]);

        Assert.Equal([first, second, future, third, measured], ordered);
        Assert.Empty(PointHistory.Expired(ordered, -1.5 * Hour, Hour));
        Assert.Equal(ordered[..3], PointHistory.Expired(ordered, TimeSpan.Zero, Hour));
    }

    [Fact]
    public void Each_interval_gets_one_point_and_failures_are_retried_ever_more_slowly()
    {
        var policy = new BackupPolicy(Hour, 168 * Hour, 168 * Hour, null, 1 << 20);
        var schedule = new BackupSchedule();
        Assert.True(schedule.IsAttemptDue(policy, Midnight));

        schedule = schedule.Found(PointId.At(Midnight.AddMinutes(50), 0));
        Assert.False(schedule.IsAttemptDue(policy, Midnight.AddMinutes(59)));
        Assert.True(schedule.IsAttemptDue(policy, Midnight.AddMinutes(60)));
        Assert.True((schedule with { Now = 1.2 * Hour }).IsAttemptDue(policy, Midnight.AddMinutes(59)));

        var pauses = Enumerable.Range(1, 8).Select(count => (schedule with { Failures = count }).Pause(policy));
        Assert.Equal([5, 10, 20, 40, 80, 160, 300, 300], pauses.Select(pause => pause.TotalSeconds));
        schedule = schedule with { Failures = 8 };
        Assert.False((schedule with { Now = TimeSpan.FromMinutes(4) }).IsAttemptDue(policy, Midnight));
        Assert.True((schedule with { Now = TimeSpan.FromMinutes(5) }).IsAttemptDue(policy, Midnight));
    }

    [Fact]
    public void Points_that_vanish_from_the_same_target_are_warned_of_until_they_return()
    {
        var policy = new BackupPolicy(Hour, 168 * Hour, 168 * Hour, null, 1 << 20);
        var (old, young) = (PointId.At(Midnight, 1), PointId.At(Midnight, 2));
        var known = new BackupSchedule().Found(old, "/mnt");

        var begunAgain = (known.Found(null, "/mnt") with { Newest = $"{young}" }).Found(young, "/mnt");

        Assert.Matches("vanished.* /mnt", begunAgain.Warning(policy));
        Assert.Null(begunAgain.Found(old, "/mnt").Warning(policy));
        Assert.Null(known.Found(null, "/other").Warning(policy));
    }

    /// <summary>Points that were really taken an hour apart, with these hours in their labels.</summary>
    private static List<PointName> Measured(params int[] labels) =>
    [
        .. labels.Select((label, place) =>
            PointName.At(place * Hour, default, PointId.At(Midnight.AddHours(label), (ushort)(place + 1)), null)),
    ];

    private static PointName Earlier(int hour, PointName? parent) =>
        new(default, PointId.At(Midnight.AddHours(hour), 1), parent?.Id);
}
