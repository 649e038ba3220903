using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;
using ShardedKv.TestKit;

namespace ShardedKv.Cli.Tests.Hosting;

[Trait("Category", "Windows"), SupportedOSPlatform("windows"), Collection(Skv.RealNodes)]
public sealed class WindowsTests : IDisposable
{
    private const string Reason = "it tests rules that only Windows has";

    private readonly Skv _skv = new();

    public void Dispose() => _skv.Dispose();

    [SkippableFact]
    public async Task A_node_starts_flushes_and_backs_up_while_a_virus_scanner_holds_each_new_file()
    {
        Skip.IfNot(OperatingSystem.IsWindows(), Reason);
        using var stop = new CancellationTokenSource();
        var scanning = Task.Factory.StartNew(() => Scan(stop.Token), TaskCreationOptions.LongRunning);
        try
        {
            await using var cluster = await RunningCluster.StartAsync(
                PathOf("data"), FreePorts.Blocks(1), "--nodes", "1",
                "--set", "sharded-kv.store.memtable-bytes-max=128KiB");
            _skv.Environment["SKV_ADDRESS"] = cluster.Addresses[0].Authority;

            Assert.Equal(0, (await _skv.RunAsync("bench", "--seconds", "15", "--value", "2000")).Code);
            Assert.Equal(0, (await _skv.RunAsync("backup", "--out", "backup")).Code);
            Assert.False(cluster.Output.Contains("ERROR", StringComparison.Ordinal), cluster.Output);
            Assert.DoesNotContain("restarting", cluster.Output, StringComparison.Ordinal);
        }
        finally
        {
            await stop.CancelAsync();
            await scanning;
        }

        Assert.InRange(await scanning, 50, int.MaxValue);
    }

    [SkippableFact]
    public async Task Only_the_owner_can_read_a_secret_also_after_it_has_been_replaced()
    {
        Skip.IfNot(OperatingSystem.IsWindows(), Reason);
        PemFile.WriteKey(PathOf("key"), "-----BEGIN PRIVATE KEY-----", isOfNode: true);
        PrivateFile.Write(PathOf("login"), "secret");
        PrivateFile.Write(PathOf("replaced"), "secret");
        await OutputFile.WriteAsync(PathOf("replaced"), _ => Task.CompletedTask, default);

        using var own = WindowsIdentity.GetCurrent();
        string[] ownerSystemAndAdministrators = [own.User!.Value, "S-1-5-18", "S-1-5-32-544"];
        Assert.All(
            Directory.GetFiles(_skv.Folder).SelectMany(file => new FileInfo(file).GetAccessControl()
                .GetAccessRules(true, true, typeof(SecurityIdentifier)).Cast<FileSystemAccessRule>()),
            rule => Assert.Contains(rule.IdentityReference.Value, ownerSystemAndAdministrators));
    }

    [SkippableFact]
    public async Task A_certificate_is_not_renewed_for_a_name_in_another_letter_case()
    {
        Skip.IfNot(OperatingSystem.IsWindows(), Reason);
        _skv.Write("client-bob.pem", "");

        var renewal = await _skv.RunAsync("cert", "client", "Bob", "--renew", "--directory", ".");

        Assert.Contains("another letter case", renewal.Error, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("", @"sharded-kv.backup.target=C:\backups\nightly", null)]
    [InlineData("", @"sharded-kv.backup.target=""C:\backups\nightly""", "write / between folders")]
    [InlineData("", @"sharded-kv.node.data-directory=""C:\temp\n1""", "write / between folders")]
    [InlineData(@"include ""C:\tls.conf""", "sharded-kv.shards=4", "write / between folders")]
    public async Task A_path_with_backslashes_works_or_is_explained(string line, string setting, string? reason)
    {
        Skip.IfNot(OperatingSystem.IsWindows(), Reason);
        _skv.Write("n1.conf", $$"""
            sharded-kv { node { name = n1, data-directory = data }, bootstrap.nodes = ["n1@127.0.0.1:9080"] }
            {{line}}
            """);

        var (code, _, error) = await _skv.RunAsync("node", "--config", "n1.conf", "--check", "--set", setting);

        Assert.True(reason is null ? code == 0 : error.Contains(reason, StringComparison.Ordinal), error);
    }

    [SkippableFact]
    public async Task A_batch_file_is_found_without_its_ending_and_gets_no_argument_that_cmd_would_run()
    {
        Skip.IfNot(OperatingSystem.IsWindows(), Reason);
        await using var store = await StartStoreAsync();
        _skv.Write("job.cmd", "@echo got %1");

        Assert.Equal((0, "got a\n", ""), await _skv.RunAsync("lock", "k", "--", "job", "a"));
        var refused = await _skv.RunAsync("lock", "k", "--", "job.CMD", "a&ver");
        Assert.Equal((127, ""), (refused.Code, refused.Output));
    }

    [SkippableFact]
    public async Task A_watch_ends_when_its_reader_has()
    {
        Skip.IfNot(OperatingSystem.IsWindows(), Reason);
        await using var store = await StartStoreAsync();
        using var watch = _skv.Start("watch", "k");

        watch.StandardOutput.Close();
        for (var puts = 0; puts < 20 && !watch.HasExited; puts++)
        {
            await _skv.RunAsync("put", "k", "v");
        }

        watch.Kill();
        await watch.WaitForExitAsync();
        Assert.Equal(0, watch.ExitCode);
    }

    private async Task<StoreInProcess> StartStoreAsync()
    {
        var store = await StoreInProcess.StartAsync(1);
        store.Region = new KvTestRegion();
        _skv.Environment["SKV_ADDRESS"] = store.Address.Authority;
        return store;
    }

    private string PathOf(string name) => Path.Combine(_skv.Folder, name);

    /// <summary>Holds each file that appears for a tenth of a second, without letting anyone rename or delete it.
    /// </summary>
    /// <remarks>RocksDB gives its temporary files new names at each attempt, so only the first one in a store is held.
    /// </remarks>
    /// <returns>How many it has held.</returns>
    private int Scan(CancellationToken stop)
    {
        var (known, stores, count) = (Array.Empty<string>(), new HashSet<string?>(), 0);
        var holds = new Queue<(IDisposable File, long Until)>();
        while (!stop.WaitHandle.WaitOne(5))
        {
            while (holds.TryPeek(out var oldest) && oldest.Until < Environment.TickCount64)
            {
                holds.Dequeue().File.Dispose();
                count++;
            }

            var before = known;
            Try(() => known = Directory.GetFiles(_skv.Folder, "*", SearchOption.AllDirectories));
            foreach (var path in known.Except(before)
                .Where(path => Path.GetExtension(path) != ".dbtmp" || stores.Add(Path.GetDirectoryName(path))))
            {
                var until = Environment.TickCount64 + 100;
                Try(() => holds.Enqueue((File.OpenHandle(path, share: FileShare.ReadWrite), until)));
            }
        }

        holds.ToList().ForEach(hold => hold.File.Dispose());
        return count;

        // Files and directories come and go meanwhile.
        static void Try(Action look) => _ = Record.Exception(look);
    }
}
