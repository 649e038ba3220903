using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;

namespace ShardedKv.Backups.Tests.Histories;

/// <summary>Clusters that are copied, restored or recovered, and that keep the same target.</summary>
public sealed class SharedTargetTests
{
    private const int Interval = Site.IntervalSeconds;
    private const int Week = 7 * 24 * 3600;

    private readonly SharedTarget _target = new(seed: 1);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 8)];

    [Fact]
    public async Task The_point_after_an_operators_choice_is_taken_although_an_election_interrupts_it()
    {
        var site = new Site(_target, Week);
        await _target.RunAsync(1);
        var points = _target.Points.Count;

        await site.KeepDuringElectionAsync();
        await site.PassSecondAsync();

        Assert.Equal(points + 1, _target.Points.Count);
    }

    [Theory, MemberData(nameof(Seeds))]
    public async Task Crashes_raise_no_alarm_and_no_copy_deletes_or_replaces_the_points_of_a_running_cluster(int seed)
    {
        var target = new SharedTarget(seed);
        var (random, production) = (target.Random, new Site(target, keepForSeconds: 3 * Interval));
        await target.RunAsync((5 * Interval) + random.Next(Interval), Shake);
        await target.RunAsync(4 * Interval, Calm);
        Assert.NotEmpty(target.Deletions);

        var restored = Site.RestoredFrom(target, target.Newest(), keepForSeconds: 6);
        await target.RunAsync(12 + random.Next(Interval), Calm);
        await target.RunAsync(random.Next(Interval), Shake);
        Assert.StartsWith("the target has restore points of 2", Assert.Throws<BackupException>(target.Newest).Message);

        var copy = new Site(target, keepForSeconds: 6, copyOf: production);
        await target.RunAsync(random.Next(2 * Interval), Shake);
        await target.RunAsync(Interval, Calm);
        var deletions = target.Deletions.Count;
        await target.RunAsync(2 * Interval, Shake);

        Assert.All([production, copy], site => Assert.Contains("skv backups resolve", site.Warning));
        Assert.All(target.Deletions, one => Assert.Same(target.Takers[$"{one.Point.Id}"], one.By));
        Assert.All(target.Deletions.Skip(deletions), one => Assert.Same(restored, one.By));

        void Calm() => target.Sites.ForEach(site => (site.LossChance, site.CrashesAfterPublishing) = (0, false));

        void Shake()
        {
            foreach (var site in target.Sites)
            {
                (site.LossChance, site.CrashesAfterPublishing) = (random.Next(3) * 0.4, random.Next(2) == 0);
                Action? fault = random.Next(80) switch
                {
                    0 or 1 => site.Elect,
                    2 => () => site.RestartAll(losesDisks: random.Next(4) == 0),
                    _ => null,
                };
                fault?.Invoke();
                var hasTwin = target.Sites.Count(other => other.Facts.Cluster == site.Facts.Cluster) > 1;
                Assert.True(hasTwin || site.Schedule.CopyWarning is null, "a cluster without a copy warns of one");
            }
        }
    }

    [Fact]
    public async Task A_copy_of_an_older_disk_deletes_nothing_while_the_original_is_down()
    {
        var production = await StartAsync();
        var copy = new Site(_target, keepForSeconds: 6, copyOf: production) { IsRunning = false };
        await _target.RunAsync(Interval);

        (production.IsRunning, copy.IsRunning) = (false, true);
        await _target.RunAsync(3 * Interval);

        Assert.Empty(_target.Deletions);
        Assert.Contains("another cluster with the same id", copy.Warning);
    }

    [Fact]
    public async Task After_a_copy_a_restore_asks_for_a_point_until_the_operator_has_resolved_that()
    {
        var production = await StartAsync(keepForSeconds: 4 * Interval);
        var copy = new Site(_target, keepForSeconds: 6, copyOf: production);
        await _target.RunAsync(Interval);
        production.IsRunning = false;
        await _target.RunAsync(4 * Interval);
        (production.IsRunning, copy.IsRunning) = (true, false);
        using var source = _target.NewSource();
        var (last, time) = ($"{_target.Points[^1].Id}", "2027-01-31T00:05");

        Assert.Contains("Give a point's id", Assert.Throws<BackupException>(_target.Newest).Message);
        Assert.Equal(last, source.Read(last, null, false, default).Point);
        source.Release();
        Assert.Equal([production.Facts.Cluster], source.ResolveCopies(null, default));
        Assert.Throws<BackupException>(_target.Newest);
        await _target.RunAsync(12);

        Assert.Null(production.Warning);
        Assert.Same(production, _target.Takers[_target.Newest().Point!]);
        Assert.Throws<BackupException>(() => source.Read(time, null, false, default));
        await _target.RunAsync(5 * Interval);
        Assert.NotEmpty(_target.Deletions);
    }

    [Fact]
    public async Task A_staging_copy_is_not_the_successor_of_a_cluster_that_is_lost_before_its_next_point()
    {
        var production = await StartAsync();
        var staging = Site.RestoredFrom(_target, _target.Newest(), Week);
        var last = _target.Points[^1];
        await _target.RunAsync(12);
        production.IsRunning = false;
        await _target.RunAsync(Interval);

        Assert.Equal(last, _target.Points.Last(point => point.Cluster == last.Cluster));
        Assert.Contains($"its point is {last.Id}", Assert.Throws<BackupException>(_target.Newest).Message);
        Assert.Contains($"restored from cluster {last.Cluster}, which still", staging.Warning);
        Assert.Null(staging.Schedule.Note());
    }

    [Fact]
    public async Task The_points_of_a_replaced_cluster_stay_and_are_named_until_an_operator_deletes_them()
    {
        var lost = await StartAsync();
        lost.IsRunning = false;
        var successor = Site.RestoredFrom(_target, _target.Newest(), keepForSeconds: 6);
        await _target.RunAsync(2 * Interval);

        Assert.Same(successor, _target.Takers[_target.Newest().Point!]);
        Assert.Null(successor.Warning);
        Assert.Matches(
            $@"^3 restore points \(\d+ KiB\).*delete --from s3://model --of-cluster {lost.Facts.Cluster} --all",
            successor.Schedule.Note());

        using var source = _target.NewSource();
        var deletion = new PointDeletion(source, $"{lost.Facts.Cluster}", default);
        deletion.Delete(deletion.All(), ignoresHolds: false);
        await _target.RunAsync(Interval);

        Assert.Null(successor.Schedule.Note());
        Assert.All(_target.Storage.Names, name => Assert.DoesNotContain($"{lost.Facts.Cluster}", name));
    }

    [Fact]
    public async Task The_last_point_before_each_recovery_stays_and_is_named()
    {
        var site = await StartAsync(keepForSeconds: Interval);
        var kept = new List<PointName>();
        foreach (var number in new[] { 5, 9 })
        {
            var stale = site.Schedule;
            await _target.RunAsync(2 * Interval);
            kept.Add(_target.Points[^1]);
            site.Recover(number, stale);
            await _target.RunAsync(4 * Interval);
        }

        Assert.Null(site.Warning);
        Assert.Equal(kept, _target.Points.Take(2));
        Assert.InRange(_target.Points.Count, 3, 5);
        Assert.EndsWith($"skv backups delete --from s3://model {kept[1].Id} {kept[0].Id})", site.Schedule.Note());
        using var source = _target.NewSource();
        var job = new RestoreJob(source, new() { At = $"{kept[0].Id}" }, Progress.Unseen, _ => Task.CompletedTask);
        Assert.Null((await job.VerifyAsync(null, default)).Lost);
    }

    [Fact]
    public async Task A_cluster_that_a_recovery_has_replaced_takes_and_deletes_no_point()
    {
        var recovered = await StartAsync();
        var old = new Site(_target, keepForSeconds: 6, copyOf: recovered) { IsRunning = false };
        recovered.Recover(5, recovered.Schedule);
        await _target.RunAsync(2 * Interval);
        var points = _target.Points;

        (recovered.IsRunning, old.IsRunning) = (false, true);
        await _target.RunAsync(2 * Interval);

        Assert.Equal(points, _target.Points);
        Assert.Contains("recovered without this node", old.Warning);
    }

    [Fact]
    public async Task Deleting_all_points_that_a_cluster_remembers_raises_no_alarm()
    {
        var site = await StartAsync();
        await _target.RunAsync(66 * Interval);
        using var source = _target.NewSource();
        new PointDeletion(source, null, default).Delete(_target.Points[2..], ignoresHolds: false);

        await _target.RunAsync(2 * Interval);

        Assert.Null(site.Warning);
    }

    [Fact]
    public async Task A_point_that_only_a_lost_leader_knew_raises_no_alarm()
    {
        var site = await StartAsync();
        site.LossChance = 1;
        await _target.RunAsync(Interval);

        site.LossChance = 0;
        site.LoseLeader();
        await _target.RunAsync(Interval);

        Assert.Null(site.Warning);
    }

    /// <summary>It has three points, and the next is due in half an interval.</summary>
    private async Task<Site> StartAsync(int keepForSeconds = Week)
    {
        var site = new Site(_target, keepForSeconds);
        await _target.RunAsync((2 * Interval) + (Interval / 2));
        return site;
    }
}
