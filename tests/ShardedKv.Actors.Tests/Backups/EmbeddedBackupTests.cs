using System.Text;
using ShardedKv.Actors.Backups;
using ShardedKv.Actors.Status;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Tests.Backups;

/// <summary>Clusters without HTTP make and restore their backups from code.</summary>
[Trait("Category", "Long")]
public sealed class EmbeddedBackupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skv-embedded-backups-").FullName;

    private string Target => Path.Combine(_folder, "target");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Both_layouts_are_made_listed_verified_and_restored_through_any_node()
    {
        var (single, large) = (Path.Combine(_folder, "single"), new byte[3 << 20]);
        new Random(1).NextBytes(large);
        await using (var source = await TestCluster.StartAsync(3, settings: Settings()))
        {
            await PutAsync(source, "a/1", "first");
            Assert.IsType<Done>(await source[0].Store.PutObjectAsync(Key.FromText("large"), new MemoryStream(large)));
            var first = await source[1].Operator.BackUpAsync();
            await PutAsync(source, "a/1", "second");
            var full = await source[2].Operator.BackUpAsync(new() { Full = true });
            var copy = await source[0].Operator.BackUpAsync(new() { Directory = single });
            var listed = await source[0].Operator.ListBackupsAsync();

            Assert.Equal([full, first], listed.Take(2));
            Assert.Equal((2, 2, 2), (first.Keys, full.Keys, copy.Keys));
            Assert.InRange(full.NewBytes!.Value, large.Length, 2 * large.Length);
            Assert.Equal(full.Id, (await source[1].Operator.VerifyBackupAsync()).Backup);

            var undo = new RestoreOptions { At = first.Id, Prefix = Key.FromText("a/") };
            var refusal = await Assert.ThrowsAsync<BackupException>(() => source[2].Operator.RestoreAsync(undo));
            Assert.Contains("RestoreOptions.Overwrite", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(1, (await source[2].Operator.RestoreAsync(undo with { Overwrite = true })).Keys);
            Assert.Equal("first", await GetAsync(source, "a/1"));
            Assert.False(History.Of(source[2].Origin.Known!).IsRestored);
        }

        await using var other = await TestCluster.StartAsync(2, groups: 2, settings: "replication-factor = 1");
        var restored = await other[1].Operator.RestoreAsync(new() { From = new() { Target = single } });

        Assert.Equal((2, "second"), (restored.Keys, await GetAsync(other, "a/1")));
        Assert.Equal(large, (await other[0].Store.GetAsync<byte[]>("large"))!);
        Assert.True(History.Of(other[1].Origin.Known!) is { IsRestored: true, Sources.Length: 1 });
    }

    [Fact]
    public async Task A_tilde_in_a_backups_directory_is_the_home_directory()
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);

        await cluster[0].Operator.BackUpAsync(new() { Directory = $"~/{Path.GetRelativePath(home, Target)}" });
        var refusal = await Assert.ThrowsAsync<BackupException>(
            () => cluster[0].Operator.BackUpAsync(new() { Directory = "$HOME/backup" }));

        Assert.NotEmpty(Directory.GetFiles(Target));
        Assert.Contains("begins with $HOME", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_after_a_rollback_of_the_disk_is_backed_up_although_its_revision_was_used_before()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, settings: Settings());
        await cluster.StopAsync(0);
        var saved = Path.Combine(_folder, "saved");
        Copy(cluster.DirectoryOf(0), saved);
        await cluster.StartAllAsync();
        var broken = await PutAsync(cluster, "config", "broken");
        await cluster[0].Operator.BackUpAsync();
        await cluster.StopAsync(0);

        // No point may be taken between the rollback and the next write.
        Directory.Move(Target, Target + ".away");
        await File.WriteAllTextAsync(Target, "");
        Directory.Delete(cluster.DirectoryOf(0), recursive: true);
        Copy(saved, cluster.DirectoryOf(0));
        await cluster.StartAllAsync();
        Assert.Equal(broken, await PutAsync(cluster, "config", "mended"));
        File.Delete(Target);
        Directory.Move(Target + ".away", Target);
        var mended = await cluster[0].Operator.BackUpAsync();
        var unchanged = await cluster[0].Operator.BackUpAsync();
        await PutAsync(cluster, "config", "later");
        await cluster[0].Operator.RestoreAsync(new() { At = mended.Id, Overwrite = true });

        Assert.Equal(("mended", 0), (await GetAsync(cluster, "config"), unchanged.NewBytes));
    }

    [Fact]
    public async Task A_damaged_layer_is_found_and_replaced_and_the_older_point_offers_the_rest()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, settings: Settings("reread-every = 1s"));
        await PutAsync(cluster, "lost", Convert.ToHexString(Guid.NewGuid().ToByteArray()));
        await PutAsync(cluster, "kept", "1");
        var point = await cluster[0].Operator.BackUpAsync(new() { Full = true });
        var file = Directory.GetFiles(Path.Combine(Target, "data", $"{point.Cluster}", point.Id), "*.rows")
            .MaxBy(path => new FileInfo(path).Length)!;
        await using (var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            stream.Position = stream.Length - 20;
            stream.Write("rot!"u8);
        }

        var at = cluster[0].Operator;
        await TestCluster.UntilAsync(async () => (await at.ListBackupsAsync())[0].Id != point.Id);

        Assert.Equal(2, (await at.VerifyBackupAsync()).Keys);
        Assert.StartsWith(
            "has a damaged copy of shard", (await at.ListBackupsAsync()).Single(one => one.Id == point.Id).Fault);
        var old = new RestoreOptions { At = point.Id };
        var failure = await Assert.ThrowsAnyAsync<BackupException>(() => at.VerifyBackupAsync(old));
        Assert.Matches(@"1 keys \(.?lost.?\).*RestoreOptions.SkipDamaged", failure.Message);
        Assert.Equal(1, (await at.VerifyBackupAsync(old with { SkipDamaged = true })).Keys);
        Assert.Null((await at.VerifyBackupAsync(old with { Prefix = Key.FromText("ke") })).Lost);
    }

    [Fact]
    public async Task Every_node_warns_of_failing_backups_with_the_reason_and_stays_ready()
    {
        await File.WriteAllTextAsync(Target, "A file is in the way.");
        await using var cluster = await TestCluster.StartAsync(3, settings: Settings("interval = 1s"));

        var failure = await Assert.ThrowsAsync<BackupException>(() => cluster[0].Operator.BackUpAsync());
        await AllWarnAsync(cluster, warning => warning.Contains($"{Target} cannot be used", StringComparison.Ordinal));
        var status = await cluster[0].StatusAsync(TestCluster.Patience);
        File.Delete(Target);
        await AllWarnAsync(cluster, warning => !warning.Contains("backups", StringComparison.Ordinal));

        Assert.Contains("not a directory", failure.Message, StringComparison.Ordinal);
        Assert.Contains(status.Nodes, node => node.BackupWarning?.StartsWith("backups are failing", default) == true);
    }

    [Fact]
    public async Task The_time_before_a_restart_of_the_whole_cluster_counts_for_the_age_of_points()
    {
        var measured = TimeSpan.FromSeconds(4);
        var settings = Settings("keep-for = 8s");
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, settings: settings);
        var first = await cluster[0].Operator.BackUpAsync();
        await TestCluster.UntilAsync(() =>
            Task.FromResult(SavedSchedule.Read(cluster.DirectoryOf(0)) is { } schedule && schedule.Newest == first.Id
                && schedule.SinceNewest() > measured));

        await cluster.StopAsync(0);
        await cluster.StartAllAsync();
        var second = await cluster[0].Operator.BackUpAsync();

        using var repository = new BackupRepository(new DirectoryTarget(Target), null);
        var clocks = repository.Points(null, default).ToDictionary(point => $"{point.Id}", point => point.Clock);
        Assert.True(clocks[second.Id] - clocks[first.Id] > measured);
    }

    [Fact]
    public async Task A_copy_that_keeps_the_target_of_a_living_cluster_warns_of_it()
    {
        await using var production = await TestCluster.StartAsync(1, groups: 1, settings: Settings());
        await PutAsync(production, "key", "value");
        var point = await production[0].Operator.BackUpAsync();
        await using var copy = await TestCluster.StartAsync(
            1, groups: 1, settings: Settings("restore-on-start = on, interval = 1s, keep-for = 1s"));

        await production[0].Operator.BackUpAsync();

        await AllWarnAsync(copy, warning => warning.Contains($"{point.Cluster}, which still", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_node_that_starts_on_an_older_copy_of_its_disk_warns_of_the_points_that_it_has_not_taken()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, settings: Settings());
        await cluster[0].Operator.BackUpAsync();
        await cluster.StopAsync(0);
        Copy(cluster.DirectoryOf(0), Path.Combine(_folder, "copy"));
        await cluster.StartAllAsync();
        await cluster[0].Operator.BackUpAsync();
        var newest = await cluster[0].Operator.VerifyBackupAsync();
        await cluster.StopAsync(0);

        Directory.Delete(cluster.DirectoryOf(0), recursive: true);
        Copy(Path.Combine(_folder, "copy"), cluster.DirectoryOf(0));
        await cluster.StartAllAsync();

        await AllWarnAsync(cluster, warning => warning.Contains("skv backups resolve", StringComparison.Ordinal));
        await Assert.ThrowsAsync<BackupException>(() => cluster[0].Operator.VerifyBackupAsync());
        await cluster[0].Operator.VerifyBackupAsync(new() { At = newest.Backup });
    }

    [Fact]
    public async Task A_majority_has_saved_the_id_of_each_point()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1, settings: Settings());

        var point = await cluster[0].Operator.BackUpAsync();

        using var repository = new BackupRepository(new DirectoryTarget(Target), null);
        var saved = Enumerable.Range(0, 3).Select(node => SavedSchedule.Read(cluster.DirectoryOf(node)));
        Assert.InRange(saved.Count(schedule => schedule?.Own?.Any(own => own.Id == point.Id) == true), 2, 3);
        Assert.True(repository.ManifestOf(repository.Points(null, default)[^1], default).IsAnnounced);
    }

    private static Task AllWarnAsync(TestCluster cluster, Predicate<string> fits) =>
        Task.WhenAll(Enumerable.Range(0, cluster.Nodes).Select(node => TestCluster.UntilAsync(async () =>
            await cluster[node].HealthAsync() is NodeHealth.Serving serving && fits(serving.Warning ?? ""))));

    private static async Task<Revision> PutAsync(TestCluster cluster, string key, string value) => Assert.IsType<Done>(
        await cluster.AskAsync(0, new Put(Key.FromText(key), Encoding.UTF8.GetBytes(value)), TestCluster.Patience / 2))
        .Revision;

    private static async Task<string> GetAsync(TestCluster cluster, string key) => Encoding.UTF8.GetString(
        Assert.IsType<Found>(await cluster.AskUntilDoneAsync(0, new Get(Key.FromText(key)))).Value.Span);

    private static void Copy(string from, string to)
    {
        foreach (var entry in Directory.GetFileSystemEntries(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, entry));
            Directory.CreateDirectory(File.Exists(entry) ? Path.GetDirectoryName(copy)! : copy);
            if (File.Exists(entry))
            {
                File.Copy(entry, copy);
            }
        }
    }

    /// <summary>The interval is so long that no scheduled point comes between those that the tests ask for.</summary>
    private string Settings(string more = "") => $$"""
        backup {
          target = "{{Target.Replace('\\', '/')}}"
          interval = 36500d
          write-hold-max = 1s
          {{more}}
        }
        """;
}
