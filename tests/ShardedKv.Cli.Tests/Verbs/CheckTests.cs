using System.Text.RegularExpressions;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Raft;
using ShardedKv.Storage.Logs;
using ShardedKv.Storage.Stores;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Checks that start nothing and change nothing.</summary>
public sealed class CheckTests : IDisposable
{
    private const string Settings = """
        sharded-kv {
          node { name = n1, data-directory = data }
          http { host = "127.0.0.1", port = 8080 }
          bootstrap.nodes = ["n1@127.0.0.1:9080"]
        }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 9080 }
        """;

    private readonly Skv _skv = new();

    public void Dispose() => _skv.Dispose();

    [Fact]
    public async Task A_settings_file_is_checked_as_a_start_does_it_and_nothing_is_started()
    {
        _skv.Write("n1.conf", Settings);
        _skv.Write("wrong.conf", Settings + "\nsharded-kv.raft.heartbeat-ticks = 0");

        var right = await _skv.RunAsync("node", "--config", "n1.conf", "--check");
        var wrong = await _skv.RunAsync("node", "--config", "wrong.conf", "--check");
        var overridden = await _skv.RunAsync("node", "--config", "n1.conf", "--check", "--set", "sharded-kv.shards=0");

        Assert.Equal(
            (0, $"The settings are right: node n1, HTTP on 127.0.0.1:8080, remoting on 127.0.0.1:9080, data in {Path.Combine(_skv.Folder, "data")}.\n", ""), right);
        Assert.Equal((8, ""), (wrong.Code, wrong.Output));
        Assert.Contains("sharded-kv.raft.heartbeat-ticks", wrong.Error, StringComparison.Ordinal);
        Assert.Equal(8, overridden.Code);
        Assert.Equal(["n1.conf", "wrong.conf"], Directory.GetFileSystemEntries(_skv.Folder).Select(Path.GetFileName).Order());
    }

    [SkippableFact]
    public async Task A_tilde_is_the_home_directory_unless_the_literal_folder_has_data()
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows does not take the home directory from the environment");
        var home = _skv.Environment["HOME"] = Directory.CreateDirectory(Path.Combine(_skv.Folder, "home")).FullName;
        _skv.Write("home/key", new string('a', 64));
        _skv.Write("home/n1.conf", Settings + """

            sharded-kv.node.data-directory = "~/skv"
            sharded-kv.backup { target = "~/backups", encryption-key-file = "~/key" }
            """);
        string[] check = ["node", "--config=~/n1.conf", "--check"];

        var expanded = await _skv.RunAsync(check);
        var target = await _skv.RunAsync([.. check, "--set", "sharded-kv.backup.target=\"$HOME/backups\""]);
        var option = await _skv.RunAsync("node", "--config=~dave/n1.conf", "--check");
        Directory.CreateDirectory(Path.Combine(_skv.Folder, "~", "skv", "stores"));
        var literal = await _skv.RunAsync(check);

        Assert.Equal((0, ""), (expanded.Code, expanded.Error));
        Assert.EndsWith($"data in {home}/skv.\n", expanded.Output, StringComparison.Ordinal);
        Assert.Equal((8, 2, 0), (target.Code, option.Code, literal.Code));
        Assert.Contains("begins with $HOME", target.Error, StringComparison.Ordinal);
        Assert.Contains("begins with ~dave", option.Error, StringComparison.Ordinal);
        Assert.EndsWith($"data in {_skv.Folder}/~/skv.\n", literal.Output, StringComparison.Ordinal);
        Assert.Contains("data-directory: '~/skv' is taken literally", literal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_is_checked_without_a_cluster()
    {
        await using (var store = await StoreInProcess.StartAsync(2))
        {
            store.Put("k", "v");
            Assert.Equal(0, (await _skv.RunAsync("backup", "--out", "b", "-a", store.Address.ToString())).Code);
        }

        var sound = await _skv.RunAsync("restore", "--from", "b", "--check");
        var file = Path.Combine(_skv.Folder, "b", "shard-00001.skvb");
        var bytes = File.ReadAllBytes(file);
        bytes[^5] ^= 1;
        File.WriteAllBytes(file, bytes);
        var damaged = await _skv.RunAsync("restore", "--from", "b", "--dry-run");
        var began = TimeProvider.System.GetTimestamp();
        File.WriteAllBytes(file, [.. bytes[..^5], (byte)(bytes[^5] ^ 1), .. bytes[^4..]]);
        var nobody = await _skv.RunAsync("restore", "--from", "b", "-a", "127.0.0.1:1");

        Assert.Equal(0, sound.Code);
        Assert.Matches("^sound: backup [0-9a-f-]+ of .* UTC, 1 keys in 2 shards\n$", sound.Output);
        Assert.Equal(10, damaged.Code);
        Assert.Contains("shard-00001.skvb is damaged at byte", damaged.Error, StringComparison.Ordinal);
        Assert.Equal(4, nobody.Code);
        Assert.True(TimeProvider.System.GetElapsedTime(began) < TimeSpan.FromSeconds(20), "a wrong address was tried for the whole patience");
    }

    [Fact]
    public async Task A_repair_that_only_looks_leaves_every_byte_as_it_was()
    {
        var data = Path.Combine(_skv.Folder, "data");
        var log = Path.Combine(data, "journal");
        using (var writer = SegmentedLog.Open(log, new SegmentedLogOptions { SegmentBytes = 64 * 1024, WriteBytesMax = 1024 }))
        {
            await writer.AppendAsync([new LogWrite("a", [new LogEvent(1, new byte[4], new byte[300])])]);
        }

        File.WriteAllText(Path.Combine(log, "SYNC-FAILED"), "");
        foreach (var replica in (string[])["g1-r2", "g2-r5"])
        {
            var store = Path.Combine(data, "stores", replica, "store.db");
            Directory.CreateDirectory(Path.GetDirectoryName(store)!);
            using var load = StoreBulkLoad.Create(store);
            for (var i = 0; i < 200; i++)
            {
                load.Add([2, (byte)i], new byte[100]);
            }

            load.Finish(new LogPosition(new LogIndex(7), new Term(1)));
        }

        var damaged = Path.Combine(data, "stores", "g2-r5", "store.db");
        var bytes = File.ReadAllBytes(damaged);
        bytes[^2000] ^= 1;
        File.WriteAllBytes(damaged, bytes);
        var before = Files(data);

        var (code, output, error) = await _skv.RunAsync("repair", data, "--check");

        Assert.Equal((1, ""), (code, error));
        Assert.Equal(
            ["1 segments are whole. A sync failed: the node does not start before 'skv repair' has written the newest segment anew.", "g1-r2: its store is sound, 200 rows."],
            output.Split('\n')[..2]);
        Assert.StartsWith("g2-r5: its store is damaged; a repair withdraws it", output.Split('\n')[2], StringComparison.Ordinal);
        Assert.Equal(before, Files(data).Where(file => before.ContainsKey(file.Key)).ToDictionary());
        Assert.All(Files(data).Keys.Except(before.Keys), name => Assert.Matches("LOCK$|-shm$|-wal$", name));
    }

    [Fact]
    public async Task A_log_in_use_is_refused_with_one_remedy()
    {
        var log = Path.Combine(_skv.Folder, "journal");
        using var node = SegmentedLog.Open(log, new SegmentedLogOptions());

        var (code, _, error) = await _skv.RunAsync("repair", log);

        Assert.Equal(7, code);
        Assert.Matches($"{Regex.Escape(log)}.*process {Environment.ProcessId} .*InUse", error);
    }

    private static Dictionary<string, string> Files(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .ToDictionary(file => file, file => Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(file))));
}
