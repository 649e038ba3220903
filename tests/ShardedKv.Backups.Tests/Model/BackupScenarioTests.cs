using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Core.Keys;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>Stories that the seeded model meets too rarely, or whose exact results it does not check.</summary>
public sealed class BackupScenarioTests
{
    private static readonly BackupPolicy Policy = BackupWorld.Policy;

    private readonly BackupWorld _world = new(seed: 2);

    [Fact]
    public void A_point_without_changes_writes_no_layer_and_makes_few_calls()
    {
        Take();
        _world.Activities.Now += TimeSpan.FromSeconds(1);
        var calls = _world.Storage.Calls;

        var point = Take();

        Assert.Equal(0, point.Manifest.BytesAddedBy(point.Name.Id));
        Assert.Equal(7, _world.Storage.Calls - calls);
    }

    [Fact]
    public void What_a_leader_learns_during_a_backup_does_not_age_the_new_point()
    {
        Take();
        var (scheduler, learned) = (_world.Leader.Scheduler, false);
        _world.Cluster.Write(0);
        _world.Storage.Written += file =>
        {
            if (!learned && file.StartsWith(PointName.AllLayers, StringComparison.Ordinal))
            {
                learned = true;
                scheduler.Learn(scheduler.Schedule with { Now = scheduler.Schedule.Now + TimeSpan.FromDays(3) });
            }
        };

        Take();

        Assert.Equal(TimeSpan.Zero, scheduler.Schedule.SinceNewest());
    }

    [Fact]
    public void A_shard_that_cannot_be_read_does_not_keep_the_others_from_being_reread()
    {
        var point = Take();
        var first = _world.Leader.Scheduler.Schedule.Rereads % ModelCluster.ShardCount;
        var next = (first + 1) % ModelCluster.ShardCount;
        _world.Storage.Unreadable.UnionWith(point.RowsFilesOf(first));
        _world.Storage.Damage(point.RowsFilesOf(next).Single(), Harm.Changed);

        _world.Run(Policy.RereadEvery!.Value);

        Assert.False(_world.Ledger.IsDamaged(_world.Ledger.Present[^1]));
    }

    [Theory, InlineData(".rows"), InlineData(".keys"), InlineData(".after.")]
    public void Files_that_can_no_longer_be_read_are_replaced(string kind)
    {
        var point = Take();
        var files = point.Layers.Append(point.File).Where(file => file.Contains(kind, StringComparison.Ordinal));
        _world.Storage.Unreadable.UnionWith(files);
        _world.Cluster.Write(0);

        _world.Run(Policy.RereadEvery!.Value + Policy.Interval);

        var newest = _world.Ledger.Present[^1];
        Assert.NotEqual(point.Id, newest.Id);
        Assert.DoesNotContain(
            Enumerable.Range(0, ModelCluster.ShardCount).SelectMany(newest.RowsFilesOf),
            _world.Storage.Unreadable.Contains);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_fault_in_an_older_layer_is_noted_for_that_layer(bool isUnreadable)
    {
        var file = Take().RowsFilesOf(0).Single();
        _world.Cluster.Write(0);
        var layers = Take().Manifest.Shards[0].Layers;
        Assert.Equal(2, layers.Length);
        if (isUnreadable)
        {
            _world.Storage.Unreadable.Add(file);
        }
        else
        {
            _world.Storage.Damage(file, Harm.Changed);
        }

        for (var shard = 0; shard < ModelCluster.ShardCount; shard++)
        {
            await _world.Leader.Scheduler.RereadAsync(default);
        }

        Assert.Equal(
            new DamagedLayer(0, layers[0].Point) { IsInDoubt = isUnreadable },
            Assert.Single(_world.Leader.Scheduler.Schedule.Damaged));
    }

    [Fact]
    public async Task A_damaged_manifest_makes_a_point_due_at_once()
    {
        var point = Take();
        var scheduler = _world.Leader.Scheduler;
        _world.Storage.Damage(point.File, Harm.Changed);
        Assert.False(scheduler.IsAttemptDue);

        for (var shard = 0; shard < ModelCluster.ShardCount; shard++)
        {
            await scheduler.RereadAsync(default);
        }

        Assert.True(scheduler.IsAttemptDue);
        Take();
        Assert.False(scheduler.IsAttemptDue);
    }

    [Fact]
    public async Task A_clock_that_stands_still_does_not_repeat_the_id_of_layers_that_are_in_use()
    {
        var first = await TakeWithSameLuckAsync();
        var second = Take();
        var deletion = new PointDeletion(NewSource(), null, default);
        deletion.Delete(deletion.Before(second.Id), ignoresHolds: false);

        var third = await TakeWithSameLuckAsync();

        Assert.Equal(first!.Time, third!.Time);
        Assert.NotEqual(first.Id, third.Id);

        Task<BackupInfo?> TakeWithSameLuckAsync() => new BackupScheduler(
            _world.Leader, _world.RepositoryOf(NewMachine()), Policy, _world.Leader, NewMachine(), new Random(1))
            .AttemptAsync(new BackupOptions(), default);
    }

    [Fact]
    public void A_manifest_that_a_crash_has_left_unfinished_is_deleted()
    {
        var unfinished = Take().File.Replace(".after.", "0.after.", StringComparison.Ordinal) + ".tmp";
        using var file = _world.Storage.TargetOf(NewMachine()).Create(unfinished, default);
        file.Commit();

        _world.Run(3 * Policy.Interval);

        Assert.False(_world.Storage.Has(unfinished));
    }

    [Fact]
    public async Task A_restore_of_a_prefix_or_a_shard_ignores_damage_elsewhere()
    {
        var point = Take();
        var key = point.Cut.Shards[1].Rows.Keys.Last();
        _world.Storage.Damage(point.RowsFilesOf(0).Single(), Harm.Missing);

        var ofPrefix = await VerifyAsync(new() { Prefix = key });
        var ofShard = await VerifyAsync(new() { At = point.Id, Shards = [new ShardId(1)] });

        Assert.Equal((null, 1), (ofPrefix.Lost, ofPrefix.Survey.Keys));
        Assert.Equal((null, point.Cut.Shards[1].Rows.Count), (ofShard.Lost, ofShard.Survey.Keys));
    }

    [Fact]
    public async Task A_restore_names_the_lost_keys_of_its_prefix_or_else_counts_them()
    {
        var point = Take();
        var options = new RestoreOptions { Prefix = Key.FromText("a/") };
        var rows = point.Cut.Shards[0].Rows;
        var keys = rows.Keys.Where(key => key.Span.StartsWith("a/"u8)).ToList();
        var file = point.RowsFilesOf(0).Single();
        _world.Storage.Damage(file, Harm.Changed);

        var refusal = await Assert.ThrowsAsync<BackupDamageException>(() => VerifyAsync(options));
        var named = await VerifyAsync(options with { SkipDamaged = true });
        _world.Storage.Damage(Path.ChangeExtension(file, "keys"), Harm.Missing);
        var counted = await VerifyAsync(options with { SkipDamaged = true });

        Assert.StartsWith($"Lost: the backup's shard 0; {keys.Count} keys ({keys[0]}, {keys[1]}, ", named.Lost);
        Assert.Contains($"{named.Lost}. Restore the rest with --skip-damaged", refusal.Message);
        Assert.Matches($"shard 0;.* {rows.Count} keys", counted.Lost);
    }

    [Fact]
    public void A_deletion_refuses_the_last_point_an_unknown_one_and_all_without_a_cluster()
    {
        string[] ids = [Take().Id, Take().Id];
        var deletion = new PointDeletion(NewSource(), null, default);

        Assert.Contains("would leave no restore point", RefusalOf(() => deletion.Named(ids)));
        Assert.Contains("is not the id of a restore point", RefusalOf(() => deletion.Named(["yesterday"])));
        Assert.Contains("there is no restore point", RefusalOf(() => deletion.Named(["20200101T000000000Z-0001"])));
        Assert.Contains("--all needs --of-cluster", RefusalOf(deletion.All));
    }

    [Fact]
    public void A_held_point_is_deleted_only_by_force_and_then_its_layers_go_too()
    {
        var (held, newest) = (Take(), Take(isFull: true));
        NewSource().Read(held.Id, null, false, default);
        var deletion = new PointDeletion(NewSource(), null, default);

        Assert.Contains("is in use", RefusalOf(() => deletion.Delete(deletion.Before(newest.Id), ignoresHolds: false)));
        Assert.Equal([held, newest], _world.Ledger.Present);
        Assert.Null(deletion.Delete(deletion.Before(newest.Id), ignoresHolds: true));
        Assert.Equal(
            newest.Layers.Append(newest.File).Order(),
            _world.Storage.Names.Where(name => !name.StartsWith(LifeSigns.Folder, StringComparison.Ordinal)).Order());
    }

    [Fact]
    public void Retention_keeps_an_expired_point_for_as_long_as_it_is_read()
    {
        var held = Take();
        using (var reader = NewSource())
        {
            reader.Read(held.Id, null, false, default);
            _world.Run(3 * Policy.KeepFor);

            Assert.Contains(held, _world.Ledger.Present);
        }

        _world.Run(Policy.KeepFor);

        Assert.DoesNotContain(held, _world.Ledger.Present);
    }

    [Fact]
    public async Task A_restore_into_an_empty_cluster_records_its_source_before_the_first_row()
    {
        var point = Take();
        var (cluster, recorded) = (new EmptyCluster(_world.Cluster.Configuration), new List<(bool, string)>());
        using var source = NewSource();
        var job = new RestoreJob(source, new RestoreOptions(), Progress.Unseen, _ => Task.CompletedTask)
        {
            RecordOrigin = (_, lines) =>
            {
                recorded.Add((cluster.Rows.Any(), lines[0]));
                return Task.FromResult<string?>(null);
            },
        };

        await job.LoadAsync(await job.VerifyAsync(cluster, default), cluster, default);

        Assert.Equal([(false, $"{point.Name.Cluster}"), (true, point.File)], recorded);
    }

    private static string RefusalOf(Func<object?> work) => Assert.Throws<BackupException>(work).Message;

    private Machine NewMachine() => new(_world.Activities, _world.Renewals);

    private BackupSource NewSource() => new(_world.RepositoryOf(NewMachine()), OptionNames.CommandLine, NewMachine());

    private KnownPoint Take(bool isFull = false)
    {
        _world.Leader.Request = new BackupOptions { Full = isFull };
        _world.Leader.Look();
        _world.AssertSound();
        return _world.Ledger.Present[^1];
    }

    private async Task<VerifiedBackup> VerifyAsync(RestoreOptions options)
    {
        using var source = NewSource();
        return await new RestoreJob(source, options, Progress.Unseen, _ => Task.CompletedTask)
            .VerifyAsync(new EmptyCluster(_world.Cluster.Configuration), default);
    }
}
