using ShardedKv.Actors.Exports;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Single;
using ShardedKv.Backups.Writing;
using ShardedKv.Cli.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

public sealed class BackupTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly BackupFolder _folder = new();

    [Theory, InlineData(4), InlineData(7), InlineData(1)]
    public async Task What_was_backed_up_is_there_again_with_its_revisions_whatever_the_number_of_shards(int shards)
    {
        await using var source = await StoreInProcess.StartAsync(4);
        var keys = StoreRows.Fill(source, 500);
        source.Put("deleted", "x");
        source.Delete("deleted");
        await using var target = await StoreInProcess.StartAsync(shards);

        var manifest = await BackUpAsync(source, "b");
        var result = await RestoreAsync(target, "b");

        Assert.Equal((500, 4), (manifest.Keys, manifest.Shards.Length));
        Assert.Equal((500L, shards, 0, 0), (result.Rows, result.Shards, result.Skipped, result.Different.Length));
        Assert.All(keys, key => Assert.Equal(source.Text(key), target.Text(key)));
        Assert.Equal("absent", target.Text("deleted"));
        Assert.All(keys, key => Assert.True(target.Put(key, "new") > Revision(source.Text(key))));
    }

    [Fact]
    public async Task A_store_without_cuts_is_backed_up_shard_by_shard_with_a_warning()
    {
        await using var source = await StoreInProcess.StartAsync(4);
        StoreRows.Fill(source, 10);
        using var warnings = new StringWriter();
        using var cluster = new ClusterClient(new([source.Address]), Patience) { Warn = warnings.WriteLineAsync };

        var manifest = await _folder.BackUpAsync(cluster, "b");

        Assert.Equal((10, false), (manifest.Keys, manifest.Consistent));
        Assert.Contains("can have a part of a transaction", warnings.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_path_is_a_usage_error()
    {
        Assert.Equal(BackupFailure.Invalid, Assert.Throws<BackupException>(() => BackupDirectory.Create("")).Failure);
        Assert.Equal(BackupFailure.Invalid, Assert.Throws<BackupException>(() => BackupDirectory.Open("")).Failure);
    }

    /// <summary>A fencing token is a revision of its lock's shard, which may have had no key at all.</summary>
    [Fact]
    public async Task A_restored_cluster_gives_out_no_revision_that_its_source_used_after_the_backup()
    {
        await using var source = await StoreInProcess.StartAsync(4);
        await using var target = await StoreInProcess.StartAsync(4);
        await BackUpAsync(source, "b");
        string[] keys = [.. Enumerable.Range(0, 30).Select(number => $"later {number}")];
        var highest = keys.Max(key => source.Put(key, "after the backup"));

        await RestoreAsync(target, "b");

        Assert.All(keys, key => Assert.True(target.Put(key, "restored") > highest));
    }

    /// <summary>Keys with a part in braces lie elsewhere there, and all others where they lay.</summary>
    [Theory, InlineData(1, 4), InlineData(4, 4), InlineData(16, 5)]
    public async Task Keys_of_an_older_cluster_are_found_in_one_that_goes_by_what_stands_in_braces(int shards, int newShards)
    {
        await using var source = await StoreInProcess.StartAsync(shards);
        for (var n = 0; n < 60; n++)
        {
            source.Put(n % 2 == 0 ? $"{{cart{n % 5}}}/{n}" : $"plain-{n}", $"{n}");
        }

        await _folder.BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(newShards, limits: new StoreLimits { Hashing = KeyHashing.Tag });

        var result = await _folder.RestoreAsync(target, "b");

        Assert.Equal((60L, 0), (result.Rows, result.Different.Length));
        Assert.StartsWith("4@", target.Text("{cart4}/4"), StringComparison.Ordinal);
        Assert.StartsWith("59@", target.Text("plain-59"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Values_of_any_length_pass_and_a_long_one_has_a_part_of_its_own()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        await using var target = await StoreInProcess.StartAsync(1);
        source.Put("a", "");
        source.Put("b", new string('b', 1 << 20));
        source.Put("c", new string('c', 65_000));
        source.Put("d", new string('d', 1000));
        var parts = new List<Restore>();
        target.Instead = request =>
        {
            parts.AddRange(request is Restore part ? [part] : []);
            return null;
        };

        await BackUpAsync(source, "b");
        await RestoreAsync(target, "b");

        Assert.All(["a", "b", "c", "d"], key => Assert.Equal(source.Text(key), target.Text(key)));
        Assert.Single(Assert.Single(parts, part => part.Packed.ValueBytesMax == 1 << 20).Rows);
    }

    [Fact]
    public async Task A_backup_goes_on_when_a_leader_changes_or_an_export_is_broken_off()
    {
        await using var source = await StoreInProcess.StartAsync(2);
        var keys = StoreRows.Fill(source, 50);
        var asked = 0;
        source.ExportInstead = shard => Interlocked.Increment(ref asked) switch
        {
            1 => new ExportAnswer.Later("an election"),
            2 => new ExportAnswer.Elsewhere($"{source.Address.Host}:{source.Address.Port}"),
            3 => new ExportAnswer.Ready(() => throw new ObjectDisposedException("store")),
            _ => null,
        };

        var manifest = await BackUpAsync(source, "b");

        Assert.Equal(50, manifest.Keys);
        Assert.Equal(5, asked);
    }

    [Fact]
    public async Task A_missing_http_address_is_named_once_while_the_backup_keeps_trying()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        var asked = 0;
        source.ExportInstead = _ => Interlocked.Increment(ref asked) <= 3 ? new ExportAnswer.Elsewhere(null) : null;
        var warnings = new List<(int Asked, string Line)>();
        using var cluster = new ClusterClient(new([source.Address]), Patience)
        {
            IsShardByShard = true,
            Warn = line =>
            {
                warnings.Add((asked, line));
                return Task.CompletedTask;
            },
        };

        await _folder.BackUpAsync(cluster, "b");

        Assert.Equal(1, Assert.Single(warnings).Asked);
        Assert.Contains("set sharded-kv.node.http-address", warnings[0].Line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_that_cannot_be_made_is_given_up_and_is_none()
    {
        await using var source = await StoreInProcess.StartAsync(2);
        source.ExportInstead = shard => shard.Value == 1 ? new ExportAnswer.Later("no leader") : null;

        // The requests before the export have this much time, too, and must succeed on a busy machine.
        using var cluster = new ClusterClient(new([source.Address]), TimeSpan.FromSeconds(5));

        var failure = await Assert.ThrowsAsync<BackupException>(
            () => _folder.BackUpAsync(cluster, "b"));

        Assert.Equal(BackupFailure.Unavailable, failure.Failure);
        Assert.Contains("no leader", failure.Message, StringComparison.Ordinal);
        Assert.Equal(BackupFailure.Damaged, Assert.Throws<BackupException>(() => BackupDirectory.Open(Sub("b"))).Failure);
        Assert.Empty(Directory.GetFiles(Sub("b")));
    }

    [Fact]
    public async Task Of_two_backups_that_found_a_directory_empty_only_the_first_writes_there()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        using var cluster = new ClusterClient(new([source.Address]), Patience);
        var second = new SingleLayout(cluster, BackupDirectory.Create(Sub("b")));
        var first = await BackUpAsync(source, "b");

        var failure = await Assert.ThrowsAsync<BackupException>(
            () => new BackupWriter(cluster, BackupFolder.Unseen, cluster.Warn).RunAsync(second, default));

        Assert.Equal((BackupFailure.Disk, first.Backup), (failure.Failure, (await _folder.VerifyAsync("b")).Stored.Id));
    }

    [Fact]
    public void A_URL_is_not_taken_for_a_directory() => Assert.Equal(
        BackupFailure.Invalid, Assert.Throws<BackupException>(() => BackupDirectory.Create("s3://bucket/x")).Failure);

    [Fact]
    public async Task A_directory_that_is_not_empty_is_refused_and_left_alone()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        Directory.CreateDirectory(Sub("b"));
        File.WriteAllText(Path.Combine(Sub("b"), "mine"), "text");

        var failure = await Assert.ThrowsAsync<BackupException>(() => BackUpAsync(source, "b"));

        Assert.Equal(BackupFailure.Disk, failure.Failure);
        Assert.Equal(["mine"], Directory.GetFiles(Sub("b")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Damage_at_any_byte_of_any_file_is_refused_with_file_and_place_and_nothing_is_restored()
    {
        await using var source = await StoreInProcess.StartAsync(2);
        StoreRows.Fill(source, 4);
        await BackUpAsync(source, "b");
        Assert.Equal(["backup.json", "shard-00000.skvb", "shard-00001.skvb"], Directory.GetFiles(Sub("b")).Select(Path.GetFileName).Order());

        foreach (var file in Directory.GetFiles(Sub("b")))
        {
            var whole = File.ReadAllBytes(file);
            for (var at = 0; at < whole.Length; at++)
            {
                var damaged = (byte[])whole.Clone();
                damaged[at] ^= 0x20;
                File.WriteAllBytes(file, damaged);
                Assert.StartsWith($"{file} is damaged at byte ", await RefusalAsync(), StringComparison.Ordinal);
                File.WriteAllBytes(file, whole[..at]);
                Assert.StartsWith($"{file} is damaged at byte ", await RefusalAsync(), StringComparison.Ordinal);
            }

            File.WriteAllBytes(file, [.. whole, 0]);
            Assert.StartsWith($"{file} is damaged at byte ", await RefusalAsync(), StringComparison.Ordinal);
            File.WriteAllBytes(file, whole);
        }

        File.Delete(Path.Combine(Sub("b"), "shard-00001.skvb"));
        Assert.Contains("shard-00001.skvb is damaged", await RefusalAsync(), StringComparison.Ordinal);

        async Task<string> RefusalAsync() => (await Assert.ThrowsAsync<BackupDamageException>(
            () => _folder.VerifyAsync("b"))).Message;
    }

    [Fact]
    public async Task A_file_of_another_backup_is_refused_although_it_is_whole()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        source.Put("k", "old");
        await BackUpAsync(source, "old");
        source.Put("k", "new");
        await BackUpAsync(source, "new");
        File.Copy(Path.Combine(Sub("old"), "shard-00000.skvb"), Path.Combine(Sub("new"), "shard-00000.skvb"), overwrite: true);

        await Assert.ThrowsAsync<BackupDamageException>(
            () => _folder.VerifyAsync("new"));
    }

    [Fact]
    public async Task A_cluster_that_was_written_to_is_refused_before_anything_is_written()
    {
        await using var source = await StoreInProcess.StartAsync(4);
        StoreRows.Fill(source, 50);
        await BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(4);
        target.Put("mine", "mine");

        var failure = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(target, "b"));

        Assert.Equal(BackupFailure.Refused, failure.Failure);
        Assert.Contains("--overwrite", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, target.Parts);
    }

    [Fact]
    public async Task A_restore_that_was_broken_off_goes_on_where_it_was_and_run_again_after_its_end_changes_nothing()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        for (var n = 0; n < 100; n++)
        {
            source.Put($"k{n:d3}", new string('v', 10_000));
        }

        await BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(1);
        target.Instead = request => request is Restore { After: >= 12 } ? new Rejected(RejectReason.Malformed, "no more") : null;

        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(target, "b"));
        var resumed = new List<Restore>();
        target.Instead = request =>
        {
            resumed.AddRange(request is Restore { Rows.IsEmpty: false } part ? [part] : []);
            return null;
        };
        var result = await RestoreAsync(target, "b");
        var between = target.Parts;
        target.Put("k000", "changed since");
        await RestoreAsync(target, "b");

        Assert.Equal((100L, 0, 0), (result.Rows, result.Skipped, result.Different.Length));
        Assert.InRange(resumed[0].After, 12, 99);
        Assert.Equal((100, between + 1), (resumed[0].After + resumed.Sum(part => part.Rows.Length), target.Parts));
        Assert.Equal("changed since", target.Text("k000").Split('@')[0]);
        Assert.Equal(source.Text("k099"), target.Text("k099"));
    }

    [Fact]
    public async Task A_part_whose_answer_was_lost_is_sent_again_and_taken_once()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        StoreRows.Fill(source, 20);
        await BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(1);
        var lost = 0;
        target.Instead = request =>
        {
            if (request is not Restore { Rows.Length: > 0 } || Interlocked.Increment(ref lost) != 1)
            {
                return null;
            }

            var instead = target.Instead;
            target.Instead = _ => null;
            Assert.Equal(new Restored(20), target.AskAsync(request, Patience).Result);
            target.Instead = instead;
            return new OutcomeUnknown("the leader went away");
        };

        var result = await RestoreAsync(target, "b");

        Assert.Equal((20L, 0, 0), (result.Rows, result.Skipped, result.Different.Length));
        Assert.Equal(2, lost);
    }

    [Fact]
    public async Task A_shard_that_comes_out_other_than_the_backup_is_told()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        source.Put("a", "A");
        await BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(1);
        target.Instead = request => request is Restore { Rows.Length: > 0 } part ? new Restored(1) : null;

        var result = await RestoreAsync(target, "b");

        var different = Assert.Single(result.Different);
        Assert.Equal((0, 1L, 0L), (different.Shard, different.Expected.Rows, different.Found.Rows));
    }

    [Fact]
    public async Task A_cluster_with_tighter_limits_is_refused_with_the_reason()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        source.Put("key", "value");
        await BackUpAsync(source, "b");
        await using var tight = await StoreInProcess.StartAsync(1, limits: new StoreLimits(KeyBytesMax: 3, ValueBytesMax: 4));

        var limits = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(tight, "b"));

        Assert.Equal(BackupFailure.Refused, limits.Failure);
        Assert.Matches("3 .* 5 bytes.* 3 .* 4 bytes", limits.Message);
    }

    public void Dispose() => _folder.Dispose();

    private static long Revision(string text) => long.Parse(text[(text.LastIndexOf('v') + 1)..]);

    private string Sub(string name) => _folder.Sub(name);

    private Task<BackupManifest> BackUpAsync(StoreInProcess store, string name) => _folder.BackUpAsync(store, name);

    private Task<RestoreResult> RestoreAsync(StoreInProcess store, string name) => _folder.RestoreAsync(store, name);
}
