using Akka.Actor;
using Akka.Persistence;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

/// <summary>An application starts again in other surroundings. These tests change those of the whole process.</summary>
[Collection(nameof(SurroundingsTests)), CollectionDefinition(nameof(SurroundingsTests), DisableParallelization = true)]
public sealed class SurroundingsTests : IDisposable
{
    private const string DataHome = "XDG_DATA_HOME";

    private readonly TestFolder _folder = new();
    private readonly string _working = Environment.CurrentDirectory;
    private readonly string? _dataHome = Environment.GetEnvironmentVariable(DataHome);

    public void Dispose()
    {
        Environment.CurrentDirectory = _working;
        Environment.SetEnvironmentVariable(DataHome, _dataHome);
        _folder.Dispose();
    }

    [Fact]
    public async Task Relative_paths_belong_to_the_content_root()
    {
        await File.WriteAllTextAsync(Path.Combine(Made("root"), "key"), new string('a', 64));

        Assert.Equal(1, await CountStartAsync(from: "a", root: "root", Relative));
        Assert.Equal(2, await CountStartAsync(from: "b", root: "root", Relative));

        Assert.Empty(Directory.GetFileSystemEntries(_folder["a"]).Concat(Directory.GetFileSystemEntries(_folder["b"])));

        static void Relative(ShardedKvOptions options)
        {
            options.DataDirectory = "data";
            options.Settings["journal.segmented-log.directory"] = "log";
            options.Settings["backup.target"] = "backups";
            options.Settings["backup.encryption-key-file"] = "key";
        }
    }

    [Fact]
    public async Task Data_in_the_working_directory_stays_in_use_and_is_missed_from_another()
    {
        await CountStartAsync(from: "a", root: "root", In(_folder["a/data"]));

        Assert.Equal(2, await CountStartAsync(from: "a", root: "root", In("data")));
        await AssertRefusedAsync("a/data", () => CountStartAsync(from: "b", root: "root", In("data")));
    }

    [Fact]
    public async Task A_content_root_that_follows_the_working_directory_does_not_begin_a_second_store()
    {
        await CountStartAsync(from: "a", root: "a", In("data"));

        await AssertRefusedAsync("a/data", () => CountStartAsync(from: "b", root: "b", In("data")));

        Directory.Delete(_folder["a/data"], recursive: true);
        Assert.Equal(1, await CountStartAsync(from: "b", root: "b", In("data")));
    }

    [Fact]
    public async Task Two_places_with_data_stop_the_start_unless_they_are_one()
    {
        await CountStartAsync(from: "a", root: "a", In(_folder["a/data"]));
        await CountStartAsync(from: "a", root: "a", In(_folder["root/data"]));

        await AssertRefusedAsync("a/data", () => CountStartAsync(from: "a", root: "root", In("data")));

        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateSymbolicLink(_folder["current"], _folder["a"]);
            Assert.Equal(2, await CountStartAsync(from: "a", root: "current", In("data")));
        }
    }

    [Fact]
    public async Task Without_a_host_another_working_directory_does_not_begin_a_second_store()
    {
        await StartAsync("a");

        await AssertRefusedAsync("a/data", () => StartAsync("b"));

        Task StartAsync(string from) => RunAsync(
            from,
            """
            sharded-kv.node { name = n1, data-directory = "data" }
            sharded-kv.bootstrap.nodes = ["n1@localhost:1"]
            """,
            system => ShardedKvExtension.Get(system).Store.AskAsync(new Get(Key.FromText("k")), TestHost.Patience));
    }

    [Fact]
    public async Task An_applications_own_journal_does_not_begin_empty_in_another_working_directory()
    {
        Assert.IsType<RecoverySuccess>(await ReplayAsync("a"));

        var failure = Assert.IsType<ReplayMessagesFailure>(await ReplayAsync("b"));

        Assert.Contains(Path.Combine("a", "events"), failure.Cause.Message, StringComparison.Ordinal);

        Task<object> ReplayAsync(string from) => RunAsync(
            from,
            """own { class = "ShardedKv.Actors.Journals.SegmentedLogJournal, ShardedKv.Actors", directory = events }""",
            system => Akka.Persistence.Persistence.Instance.Apply(system).JournalFor("own")
                .Ask<object>(self => new ReplayMessages(1, 1, 1, "id", self), TestHost.Patience, default));
    }

    [LinuxFact]
    public async Task The_default_directory_is_the_same_from_everywhere_and_is_missed_from_another_home()
    {
        Environment.SetEnvironmentVariable(DataHome, _folder["home"]);
        Assert.Equal(1, await CountStartAsync(from: "a", root: "a", _ => { }));
        Assert.Equal(2, await CountStartAsync(from: "b", root: "b", _ => { }));

        Environment.SetEnvironmentVariable(DataHome, Made("other"));
        await AssertRefusedAsync("home/shop/sharded-kv", () => CountStartAsync(from: "a", root: "a", _ => { }));
    }

    [LinuxFact]
    public async Task A_default_directory_in_the_content_root_stays_in_use_when_the_user_gets_local_data()
    {
        await File.WriteAllTextAsync(_folder["file"], "");
        Environment.SetEnvironmentVariable(DataHome, _folder["file/unwritable"]);
        Assert.Equal(1, await CountStartAsync(from: "a", root: "root", _ => { }));

        Environment.SetEnvironmentVariable(DataHome, Made("home"));
        Assert.Equal(2, await CountStartAsync(from: "b", root: "root", _ => { }));
    }

    [LinuxFact]
    public async Task A_default_directory_that_was_moved_aside_is_left_alone()
    {
        Environment.SetEnvironmentVariable(DataHome, _folder["home"]);
        await CountStartAsync(from: "a", root: "a", _ => { });

        Directory.Move(_folder["home/shop/sharded-kv"], _folder["home/shop/sharded-kv-old"]);

        Assert.Equal(1, await CountStartAsync(from: "a", root: "a", _ => { }));
    }

    [LinuxFact]
    public async Task An_empty_volume_at_an_earlier_default_place_is_used()
    {
        Environment.SetEnvironmentVariable(DataHome, _folder["home"]);
        var volume = Made("root/sharded-kv-data");

        await CountStartAsync(from: "a", root: "root", Named("n1"));

        Assert.NotEmpty(Directory.GetFiles(volume));
    }

    [LinuxFact]
    public async Task Default_data_in_an_earlier_content_root_stays_in_use_from_another_one()
    {
        Environment.SetEnvironmentVariable(DataHome, _folder["home"]);
        await CountStartAsync(from: "a", root: "a", In(_folder["a/sharded-kv-data"]));

        Assert.Equal(2, await CountStartAsync(from: "a", root: "a", _ => { }));
        Assert.Equal(3, await CountStartAsync(from: "b", root: "b", _ => { }));
    }

    [LinuxFact]
    public async Task Each_named_node_has_its_own_default_directory_but_a_renamed_one_does_not_start_empty()
    {
        Environment.SetEnvironmentVariable(DataHome, Made("home"));
        await CountStartAsync(from: "a", root: "a", _ => { });
        await AssertRefusedAsync("home/shop/sharded-kv", () => CountStartAsync(from: "a", root: "a", Named("n2")));

        await using (await TestHost.StartAsync(akka => akka.WithShardedKv(), contentRoot: _folder["a"]))
        {
            Assert.Equal(1, await CountStartAsync(from: "a", root: "a", Named("n2")));
        }

        Assert.Equal(2, await CountStartAsync(from: "b", root: "b", Named("n2")));
    }

    private static Action<ShardedKvOptions> In(string directory) => options => options.DataDirectory = directory;

    private static Action<ShardedKvOptions> Named(string node) => options => options.NodeName = node;

    private static async Task AssertRefusedAsync(string place, Func<Task> start)
    {
        var refused = await Assert.ThrowsAsync<SettingsException>(start);
        Assert.Contains($"/{place}'", refused.Message.Replace('\\', '/'), StringComparison.Ordinal);
    }

    private string Made(string name) => Directory.CreateDirectory(_folder[name]).FullName;

    /// <returns>How many starts the store has seen.</returns>
    private async Task<long> CountStartAsync(string from, string root, Action<ShardedKvOptions> configure)
    {
        Environment.CurrentDirectory = Made(from);
        await using var host = await TestHost.StartAsync(akka => akka.WithShardedKv(configure), null, Made(root));
        await host.HealthAsync(entry => entry.Status != HealthStatus.Unhealthy);
        return Assert.IsType<Counted>(await host.AskAsync(new Increment(Key.FromText("starts")))).Value;
    }

    private async Task<T> RunAsync<T>(string from, string hocon, Func<ActorSystem, Task<T>> use)
    {
        Environment.CurrentDirectory = Made(from);
        var system = ActorSystem.Create("shop", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\n{hocon}");
        try
        {
            return await use(system);
        }
        finally
        {
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        }
    }

    /// <summary>Only on Linux can a test move the user's local data.</summary>
    private sealed class LinuxFactAttribute : FactAttribute
    {
        public LinuxFactAttribute() => Skip = OperatingSystem.IsLinux() ? null : "It needs XDG_DATA_HOME.";
    }
}
