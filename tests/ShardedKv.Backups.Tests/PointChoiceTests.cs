using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Tests;

public sealed class PointChoiceTests
{
    private static readonly DateTimeOffset Midnight = new(2027, 1, 31, 0, 0, 0, TimeSpan.Zero);

    private readonly List<PointName> _points = [];
    private readonly Dictionary<Guid, Ancestor[]> _ancestors = [];

    [Fact]
    public void The_newest_point_is_that_of_the_last_restored_cluster_whatever_its_clock_says()
    {
        var first = Take('a', hour: 5);
        var second = Take('b', hour: 6, restoredFrom: first);
        var third = Take('c', hour: -700, restoredFrom: second);

        Assert.Equal(third, Choose());
        Assert.Equal(first, Choose(cluster: "a"));
        Assert.Equal(third, Choose(cluster: "a", withDescendants: true));
    }

    [Fact]
    public void A_time_before_the_restore_finds_the_lost_cluster()
    {
        var (first, last) = (Take('a', hour: 1), Take('a', hour: 2));
        var restored = Take('b', hour: 4, restoredFrom: last);

        Assert.Equal(first, Choose(at: "2027-01-31T01:30"));
        Assert.Equal(restored, Choose(at: "2027-01-31T04:00"));
    }

    [Theory, InlineData("unrelated"), InlineData("has gone on"), InlineData("restored twice")]
    public void Clusters_of_which_neither_has_replaced_the_other_need_a_choice(string story)
    {
        var first = Take('a', hour: 1);
        var second = Take('b', hour: 2, restoredFrom: story == "unrelated" ? null : first);
        _ = story == "has gone on" ? Take('a', hour: 0) : story == "restored twice" ? Take('c', 3, first) : null;

        var refusal = Assert.Throws<BackupException>(() => Choose());

        Assert.StartsWith("the target has restore points of 2 clusters", refusal.Message);
        Assert.Equal(second, Choose(cluster: "b"));
    }

    private PointName Take(char letter, int hour, PointName? restoredFrom = null)
    {
        var cluster = new Guid(new string(letter, 32));
        var id = PointId.At(Midnight.AddHours(hour), (ushort)(_points.Count + 1));
        _points.Add(PointName.At(TimeSpan.FromHours(_points.Count), cluster, id, null));
        _ancestors.TryAdd(cluster, restoredFrom is null
            ? []
            : [new(restoredFrom.Cluster, restoredFrom.Manifest), .. _ancestors[restoredFrom.Cluster]]);
        return _points[^1];
    }

    private PointName Choose(string? at = null, string? cluster = null, bool withDescendants = false) =>
        new PointChoice(_points, point => _ancestors[point.Cluster], OptionNames.CommandLine)
            .Of(at, cluster, withDescendants);
}
