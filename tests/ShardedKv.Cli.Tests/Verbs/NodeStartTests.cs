using ShardedKv.Cli.Tests.Processes;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>A node that cannot start ends with a code by which a supervisor knows whether to start it again.</summary>
public sealed class NodeStartTests : IDisposable
{
    private readonly Skv _skv = new();

    public NodeStartTests()
    {
        var ports = FreePorts.Blocks(1);
        _skv.Write("n1.conf", $$"""
            sharded-kv {
              node { name = n1, data-directory = data }
              http.port = {{ports.Http}}
              bootstrap.nodes = ["n1@127.0.0.1:{{ports.Remote}}"]
            }
            akka.remote.dot-netty.tcp.port = {{ports.Remote}}
            """);
    }

    public void Dispose() => _skv.Dispose();

    [SkippableFact]
    public async Task On_a_full_disk_it_asks_for_room_and_may_be_started_again()
    {
        using var disk = SmallDisk.Mount(Path.Combine(_skv.Folder, "data"), mebibytes: 1);
        disk.FillTo(0);

        var (code, _, error) = await _skv.RunAsync("node", "--config", "n1.conf");

        Assert.Equal(12, code);
        Assert.Contains(disk.Path, error, StringComparison.Ordinal);
        Assert.Contains("Free up space", error, StringComparison.Ordinal);
        Assert.DoesNotContain(12, CodesWithoutAnotherStart());
    }

    /// <summary>The runtime's own switch stands for a file system that keeps no locks.</summary>
    [SkippableFact]
    public async Task Where_no_lock_holds_it_does_not_start()
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows cannot turn its locks off");
        _skv.Environment["DOTNET_SYSTEM_IO_DISABLEFILELOCKING"] = "1";

        var (code, _, error) = await _skv.RunAsync("node", "--config", "n1.conf");

        Assert.Equal(
            $"skv: Data directory '{Path.Combine(_skv.Folder, "data")}': locking its LOCK file has no effect, "
            + "so a second node could open the directory and corrupt it. "
            + "Put it on a local disk, or mount its file system with locking enabled; "
            + "DOTNET_SYSTEM_IO_DISABLEFILELOCKING must not be set\n",
            error);
        Assert.Equal(7, code);
        Assert.Contains(7, CodesWithoutAnotherStart());
    }

    /// <summary>Its default gives a service up after five starts within ten seconds.</summary>
    [Fact]
    public void The_service_is_started_again_however_often_it_fails() => Assert.Equal("0", Service("StartLimitIntervalSec"));

    [Fact]
    public void The_service_reloads_by_SIGHUP_and_is_started_again_if_that_came_too_early()
    {
        Assert.Equal("/bin/kill -HUP $MAINPID", Service("ExecReload"));
        Assert.Equal("SIGHUP", Service("RestartForceExitStatus"));
    }

    [Fact]
    public void The_service_may_write_backups_and_an_audit_file_where_the_manual_says()
    {
        Assert.Equal("-/var/backups/skv", Service("ReadWritePaths"));
        Assert.Equal("skv/%i", Service("LogsDirectory"));
    }

    private static int[] CodesWithoutAnotherStart() => [.. Service("RestartPreventExitStatus").Split(' ').Select(int.Parse)];

    private static string Service(string setting)
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "ShardedKv.Actors.sln")))
        {
            folder = Path.GetDirectoryName(folder)!;
        }

        return File.ReadLines(Path.Combine(folder, "deploy", "skv@.service")).Single(line => line.StartsWith(setting + "=", StringComparison.Ordinal))[(setting.Length + 1)..];
    }
}
