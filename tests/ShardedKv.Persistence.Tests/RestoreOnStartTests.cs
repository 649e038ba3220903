using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>Embedded clusters with <c>sharded-kv.backup.restore-on-start</c>, and a directory as their target.
/// </summary>
public sealed class RestoreOnStartTests : RestoreSpec
{
    [Fact]
    public async Task The_same_settings_start_empty_and_then_find_the_newest_data_after_each_of_two_disasters()
    {
        var node = await ReadyAsync(On);
        Assert.Null(await node.Store.GetAsync<string>("owner"));
        await BackUpAndLoseAsync(node, "ann");

        node = await ReadyAsync(On);
        Assert.Equal("ann", await node.Store.GetAsync<string>("owner"));
        await BackUpAndLoseAsync(node, "bob");

        node = await ReadyAsync(On);
        Assert.Equal("bob", await node.Store.GetAsync<string>("owner"));
    }

    [Fact]
    public async Task The_setting_has_no_effect_on_a_cluster_that_was_founded_without_it()
    {
        await BackUpAndLoseAsync(await ReadyAsync(), "ann");
        await ReadyAsync();
        await StopAsync();

        Assert.Null(await (await ReadyAsync(On)).Store.GetAsync<string>("owner"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_id_that_stays_in_the_settings_never_brings_back_old_data_unnoticed()
    {
        var first = await BackUpAndLoseAsync(await ReadyAsync(), "ann");
        var (byPoint, byCluster) = (Choose(first.Id), Choose($"{first.Cluster}"[..8]));
        var second = await BackUpAndLoseAsync(await ReadyAsync(byPoint), "bob");

        Assert.Equal("bob", await (await ReadyAsync(byCluster)).Store.GetAsync<string>("owner"));
        await LoseAsync();

        var reason = await ReasonAsync(Start(byPoint).Store, "has been restored before");
        Assert.Contains($"{second.Cluster}"[..8], reason, StringComparison.Ordinal);
        await StopAsync();
        var confirmed = await ReadyAsync(Choose(reason.Split('"')[1]));
        Assert.Equal("ann", await confirmed.Store.GetAsync<string>("owner"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Unrelated_clusters_need_a_choice_and_a_damaged_point_needs_another()
    {
        var node = await ReadyAsync();
        await node.Store.PutAsync("owner", "ann");
        var sound = await node.Operator.BackUpAsync();
        var damaged = await BackUpAndLoseAsync(node, "bob");
        await BackUpAndLoseAsync(await ReadyAsync(), "eve");
        Array.ForEach(
            Directory.GetFiles(Path.Combine(Target, "data", $"{damaged.Cluster}", damaged.Id), "*.rows"), File.Delete);

        await ReasonAsync(Start(On).Store, "restore points of 2 clusters.*Choose one with sharded-kv.backup");
        await StopAsync();
        var reason = await ReasonAsync(Start(Choose($"{sound.Cluster}")).Store, "is damaged. Name an earlier point");
        await StopAsync();

        Assert.DoesNotContain("owner", reason, StringComparison.Ordinal);
        Assert.Equal("ann", await (await ReadyAsync(Choose(sound.Id))).Store.GetAsync<string>("owner"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_staging_copy_is_not_the_successor_of_a_cluster_that_is_lost_a_moment_later()
    {
        var production = await ReadyAsync();
        await production.Store.PutAsync("owner", "ann");
        await production.Operator.BackUpAsync();
        (Disks, Network) = (Disks + 1, new LinkNetwork());

        await BackUpAndLoseAsync(await ReadyAsync(On), "staging");

        await ReasonAsync(Start(On).Store, "restore points of 2 clusters");
    }

    [Fact]
    public async Task A_wrong_key_stops_the_start_until_it_is_corrected()
    {
        var (right, wrong) = (KeySetting("right"), KeySetting("wrong"));
        await BackUpAndLoseAsync(await ReadyAsync(right), "ann");

        var node = Start($"{On}, {wrong}");
        await ReasonAsync(node.Store, "cannot restore.*Correct sharded-kv.backup.encryption-key-file");
        var refused = await node.Store.AskAsync(
            new Get(Key.FromText("owner")) { Tier = ReadTier.Eventual }, TimeSpan.FromMilliseconds(100));
        Assert.Contains("encryption-key-file", Assert.IsType<Unavailable>(refused).Reason, StringComparison.Ordinal);
        await StopAsync();

        Assert.Equal("ann", await (await ReadyAsync($"{On}, {right}")).Store.GetAsync<string>("owner"));
    }

    [Fact]
    public async Task A_founder_without_the_setting_waits_as_the_others_do()
    {
        Directory.Delete(Target);

        var first = Start("", 1, nodes: 2);
        Start(On, 2, nodes: 2);

        // The reason depends on which of them leads.
        await ReasonAsync(first.Store, "n1 leads the restore, but lacks sharded-kv.backup.restore|no such directory");
    }

    [Fact]
    public async Task Limits_that_are_too_tight_for_the_backup_stop_the_start()
    {
        await BackUpAndLoseAsync(await ReadyAsync(), "ann");

        await ReasonAsync(Start($"{On}, limits.key-bytes-max = 2").Store, "allows only 2.*sharded-kv.limits");
    }

    [Fact]
    public async Task A_client_node_and_its_persistent_actor_and_query_wait_for_a_mount_that_is_missing()
    {
        var node = await ReadyAsync();
        Assert.Equal(1, await CountAsync(Systems[0]));
        await BackUpAndLoseAsync(node, "ann");
        Directory.Move(Target, Folder.Sub("unmounted"));

        Start(On);
        var system = Create("web", "akka.persistence.sharded-kv.start = client", nodes: 1);
        var client = ShardedKvClientNode.Get(system);
        var counted = CountAsync(system);
        var events = ShardedKvPersistence.Get(system).ReadJournal.CurrentEventsByPersistenceId("counter", 0, 1)
            .RunWith(Sink.Seq<EventEnvelope>(), system);
        await ReasonAsync(client.Store, "there is no such directory");
        Assert.IsType<NodeHealth.NotServing>(await client.HealthAsync());
        Assert.IsType<Unavailable>(
            await client.Store.AskAsync(new Put(Key.FromText("owner"), new byte[1]), TimeSpan.FromMilliseconds(100)));
        Directory.Move(Folder.Sub("unmounted"), Target);

        Assert.Equal(2, await counted);
        Assert.Single(await events.WaitAsync(Patience));
        Assert.Equal("ann", await client.Store.GetAsync<string>("owner"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_time_of_a_restore_does_not_count_against_the_journals_timeouts()
    {
        Directory.Delete(Target);
        var node = Start(On, akka: "akka.persistence.sharded-kv { start-timeout = 0s, timeout = 3s }");
        await ReasonAsync(node.Store, "there is no such directory");

        var counted = CountAsync(Systems[0]);
        await Assert.ThrowsAsync<KvUnavailableException>(() => node.Store.WaitUntilReadyAsync(TimeSpan.FromSeconds(4)));
        Directory.CreateDirectory(Target);

        Assert.Equal(1, await counted);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_interrupted_restore_goes_on_with_its_own_point_even_without_the_setting()
    {
        var source = await ReadyAsync();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => source.Store.PutAsync($"row/{number}", number)));
        await source.Store.PutAsync("owner", "ann");
        await source.Operator.BackUpAsync();
        var newer = await BackUpAndLoseAsync(source, "bob");
        var manifest = Directory.GetFiles(Target, $"{newer.Id}.after.*", SearchOption.AllDirectories).Single();
        File.Move(manifest, Folder.Sub("newer"));

        // The only replica of one group is on a node whose disk counts as full, so the restore stops halfway.
        const string Spread = "groups = 3, replication-factor = 1";
        Start($"{On}, {Spread}", 1, nodes: 3);
        Start($"{On}, {Spread}", 2, nodes: 3);
        var full = Start($"{On}, {Spread}, disk.free-bytes-min = 1000000GiB", 3, nodes: 3);
        await ReasonAsync(full.Store, @"\(restoring: [1-9]\d? of 101 rows\)");
        await StopAsync();
        Assert.Empty(Directory.GetFiles(Target, "hold.*", SearchOption.AllDirectories));
        File.Move(Folder.Sub("newer"), manifest);

        var store = Enumerable.Range(1, 3).Select(number => Start(Spread, number, nodes: 3)).ToList()[2].Store;
        await store.WaitUntilReadyAsync(Patience);
        Assert.Equal(("ann", 100), (await store.GetAsync<string>("owner"), await store.CountAsync("row/")));
    }

    [Fact]
    public async Task A_restore_from_code_records_the_origin_for_the_next_disaster()
    {
        var first = await BackUpAndLoseAsync(await ReadyAsync(), "ann");
        var node = await ReadyAsync();

        var report = await node.Operator.RestoreAsync(new RestoreOptions { At = first.Id });
        await BackUpAndLoseAsync(node, "bob");

        Assert.Empty(report.Warnings);
        Assert.Equal("bob", await (await ReadyAsync(On)).Store.GetAsync<string>("owner"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_restore_by_skv_records_the_origin_for_the_next_disaster()
    {
        var first = await BackUpAndLoseAsync(await ReadyAsync(), "ann");
        await using (var cluster = await StartProgramAsync("cluster", ""))
        {
            var address = cluster.Addresses[0];
            var (code, _, errors) =
                await SkvProcess.RunAsync(["restore", "--from", Target, "--at", first.Id, "--address", $"{address}"]);
            Assert.True(code == 0, errors);
            using var http = new HttpClient { BaseAddress = address };
            using var origin = new StringContent($$"""{"point":"{{first.Id}}","ancestors":[null]}""");
            using var bad = await http.PutAsync("/v1/origin", origin);
            Assert.Equal(HttpStatusCode.BadRequest, bad.StatusCode);
            (await http.PutAsync("/v1/kv/owner", new StringContent("bob"))).EnsureSuccessStatusCode();
            await NextPointAsync();
        }

        var found = Assert.IsType<Found>(await (await ReadyAsync(On)).Store.AskAsync(new Get(Key.FromText("owner"))));
        Assert.Equal("bob"u8.ToArray(), found.Value.ToArray());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cluster_that_required_a_login_comes_back_with_its_users()
    {
        var settings = $"{On}, backup.restore-users-on-start = on, {KeySetting("key")}";
        using var http = new HttpClient();
        await using (var lost = await StartProgramAsync("lost", settings))
        {
            const string User = """{"name":"ann","password":"a long password","addRoles":["admin"]}""";
            using var body = new StringContent(User, null, "application/json");
            (await http.PostAsync(new Uri(lost.Addresses[0], "/v1/auth/users/add"), body)).EnsureSuccessStatusCode();
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("ann:a long password"u8));
            (await http.PostAsync(new Uri(lost.Addresses[0], "/v1/auth/enable"), null)).EnsureSuccessStatusCode();
            await NextPointAsync();
        }

        await using var restored = await StartProgramAsync("restored", settings);

        var key = new Uri(restored.Addresses[0], "/v1/kv/owner");
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(key)).StatusCode);
        http.DefaultRequestHeaders.Authorization = null;
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(key)).StatusCode);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_single_backup_without_users_does_not_open_data_that_needed_a_login()
    {
        const string User = """{"name":"ann","password":"a long password","addRoles":["admin"]}""";
        var single = Folder.Sub("single").Replace('\\', '/');
        using var http = new HttpClient();
        await using (var lost = await StartProgramAsync("lost", "backup.keep-for = 1d"))
        {
            using var body = new StringContent(User, null, "application/json");
            (await http.PostAsync(new Uri(lost.Addresses[0], "/v1/auth/users/add"), body)).EnsureSuccessStatusCode();
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("ann:a long password"u8));
            (await http.PostAsync(new Uri(lost.Addresses[0], "/v1/auth/enable"), null)).EnsureSuccessStatusCode();
            var (_, token, _) = await SkvProcess.RunAsync(
                ["auth", "recover", "--data-directory", Path.Combine(lost.Directory, "n1", "data")]);
            await File.WriteAllTextAsync(Folder.Sub("token"), token);
            var (code, _, errors) = await SkvProcess.RunAsync(
                ["backup", "--out", single, "-a", $"{lost.Addresses[0]}", "--token-file", Folder.Sub("token")]);
            Assert.True(code == 0, errors);
        }

        Directory.Delete(Target, recursive: true);
        Directory.CreateDirectory(Target);
        await using var restored = await StartProgramAsync("restored", $"backup.restore-on-start = \"{single}\"");

        http.DefaultRequestHeaders.Authorization = null;
        var answer = await http.GetAsync(new Uri(restored.Addresses[0], "/v1/kv/owner"));
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
    }

    [Theory, InlineData(true), InlineData(false)]
    [Trait("Category", "Long")]
    public async Task A_cluster_that_required_a_login_never_comes_back_open(bool hasUsers)
    {
        const string User = """{"name":"ann","password":"a long password","addRoles":["admin"]}""";
        var settings = hasUsers ? $"{On}, {KeySetting("key")}" : On;
        using var http = new HttpClient();
        var ann = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("ann:a long password"u8));
        await using (var lost = await StartProgramAsync("lost", settings))
        {
            var (_, _, errors) =
                await SkvProcess.RunAsync(["backup", "--out", Folder.Sub("single"), "-a", $"{lost.Addresses[0]}"]);
            Assert.Equal(hasUsers, errors.Contains("is not encrypted", StringComparison.Ordinal));
            await AddAnnAsync(lost);
            http.DefaultRequestHeaders.Authorization = ann;
            (await http.PostAsync(new Uri(lost.Addresses[0], "/v1/auth/enable"), null)).EnsureSuccessStatusCode();
            await NextPointAsync();
        }

        await using (await StartProgramAsync("lost again", settings))
        {
            await NextPointAsync();
        }

        await using var restored = await StartProgramAsync("restored", settings);

        var key = new Uri(restored.Addresses[0], "/v1/kv/owner");
        http.DefaultRequestHeaders.Authorization = null;
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(key)).StatusCode);
        if (!hasUsers)
        {
            var health = await SkvProcess.RunAsync(["health", "--address", $"{restored.Addresses[0]}"]);
            Assert.Contains("skv auth recover", $"{health}", StringComparison.Ordinal);
            var (_, token, _) = await SkvProcess.RunAsync(
                ["auth", "recover", "--data-directory", Path.Combine(restored.Directory, "n1", "data")]);
            http.DefaultRequestHeaders.Authorization = new("Bearer", token.Trim());
            await AddAnnAsync(restored);
        }

        http.DefaultRequestHeaders.Authorization = ann;
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(key)).StatusCode);

        async Task AddAnnAsync(RunningCluster cluster)
        {
            using var body = new StringContent(User, null, "application/json");
            (await http.PostAsync(new Uri(cluster.Addresses[0], "/v1/auth/users/add"), body)).EnsureSuccessStatusCode();
        }
    }

    [Theory]
    [InlineData("backup.restore-on-start = newest", "must be off, on, ")]
    [InlineData("backup.restore-on-start = on, backup.target = \"\"", "needs sharded-kv.backup.target")]
    public void A_wrong_setting_is_named(string settings, string message)
    {
        var failure = Assert.Throws<SettingsException>(() => Start(settings));

        Assert.Equal("sharded-kv.backup.restore-on-start", failure.Path);
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    private Task<RunningCluster> StartProgramAsync(string folder, string settings) => RunningCluster.StartAsync(
        Folder.Sub(folder), FreePorts.Blocks(1), "--nodes", "1", "--shards", "2",
        "--set", $"sharded-kv={{backup.target = \"{Target}\", backup.interval = 1s, {settings}}}");

    /// <summary>Waits for two scheduled points, because one may have been begun already.</summary>
    private async Task NextPointAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        for (var before = Manifests(); Manifests() < before + 2;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), patience.Token);
        }

        int Manifests() => Directory.GetDirectories(Target, "points").SelectMany(Directory.GetDirectories)
            .Sum(cluster => Directory.GetFiles(cluster, "*.after.*Z-????").Length);
    }

    private string KeySetting(string name)
    {
        File.WriteAllText(Folder.Sub(name), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        return $"backup.encryption-key-file = \"{Folder.Sub(name).Replace('\\', '/')}\"";
    }
}
