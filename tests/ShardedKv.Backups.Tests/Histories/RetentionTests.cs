using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Tests.Histories;

/// <summary>A cluster, or a copy of its disks, goes on with another <c>keep-for</c>.</summary>
public sealed class RetentionTests
{
    private const int Interval = Site.IntervalSeconds;
    private const int Long = 10 * Interval, Short = 6;

    private readonly SharedTarget _target = new(seed: 1);

    [Fact]
    public async Task A_copy_with_a_shorter_retention_deletes_the_points_of_its_original_only_when_they_expire()
    {
        var original = await RunAsync(Long);
        var points = _target.Points;

        var copy = await RunAsync(Short, after: original, seconds: 6 * Interval);

        Assert.Equal(points, _target.Points.Take(points.Count));
        Assert.NotEmpty(_target.Deletions);
        Assert.StartsWith($"{points.Count} restore points are kept for up to 600s", copy.Schedule.Note());
        Assert.EndsWith(
            $"skv backups shorten --from s3://model --of-cluster {copy.Facts.Cluster} --keep-for 6s)",
            copy.Schedule.Note());

        await _target.RunAsync(7 * Interval);

        Assert.Empty(_target.Points.Intersect(points));
        Assert.InRange(_target.Points.Count, 1, 2);
        Assert.Null(copy.Schedule.Note());
        Assert.Single(Records(copy));
    }

    [Fact]
    public async Task A_shorter_retention_applies_to_all_points_once_an_operator_has_confirmed_it()
    {
        var site = await RunAsync(Short, after: await RunAsync(Long));

        RetentionOf(site).Shorten(TimeSpan.FromSeconds(Short));
        await _target.RunAsync(Interval);

        Assert.InRange(_target.Points.Count, 1, 2);
        Assert.Null(site.Schedule.Note());
    }

    [Fact]
    public async Task A_confirmation_deletes_nothing_that_the_setting_keeps()
    {
        var site = await RunAsync(Long);

        RetentionOf(site).Shorten(TimeSpan.FromSeconds(Short));
        await _target.RunAsync(2 * Interval);
        await RunAsync(Short, after: site);

        Assert.DoesNotContain(_target.Deletions, one => _target.Takers[$"{one.Point.Id}"] == site);
    }

    [Fact]
    public async Task A_raised_retention_also_protects_the_points_from_before_it()
    {
        var first = await RunAsync(Short);
        var raised = await RunAsync(Long, after: first, seconds: 1);
        var points = _target.Points;

        await RunAsync(Short, after: raised);

        Assert.Equal(points, _target.Points.Take(points.Count));
    }

    [Fact]
    public async Task Points_without_a_record_are_kept_for_the_default_time_until_a_confirmation()
    {
        var earlier = await RunAsync(Long);
        _target.Storage.TargetOf(_target.NewMachine(isNode: false)).Delete(Records(earlier), default);
        var points = _target.Points;

        var site = await RunAsync(Short, after: earlier, seconds: 2 * Long);

        Assert.Equal(points, _target.Points.Take(points.Count));
        Assert.Contains("are kept for up to 7d", site.Schedule.Note());

        RetentionOf(site).Shorten(TimeSpan.FromSeconds(Short));
        await _target.RunAsync(Interval);

        Assert.Empty(_target.Points.Intersect(points));
    }

    private List<string> Records(Site site) => _target.Storage.Names.FindAll(
        name => name.StartsWith(Retention.FolderOf(site.Facts.Cluster), StringComparison.Ordinal));

    private Retention RetentionOf(Site site) =>
        new(_target.Storage.TargetOf(_target.NewMachine(isNode: false)), site.Facts.Cluster, default);

    /// <param name="after">The cluster that stops, and on whose disks this one starts.</param>
    private async Task<Site> RunAsync(int keepForSeconds, Site? after = null, int seconds = 5 * Interval / 2)
    {
        after?.IsRunning = false;
        var site = new Site(_target, keepForSeconds, after);
        await _target.RunAsync(seconds);
        return site;
    }
}
