using ShardedKv.Cli.Hosting;
using ShardedKv.Cli.Tests.Processes;

namespace ShardedKv.Cli.Tests.Hosting;

public sealed class SystemCallTests
{
    [SkippableFact]
    public async Task A_file_that_the_disk_cannot_sync_is_reported_and_does_not_get_its_name()
    {
        Skip.IfNot(File.Exists("/usr/bin/strace"), "strace is not installed");
        using var skv = new Skv();

        var (code, _, error) = await skv.BashAsync(
            $"strace -f -o /dev/null -e fsync -e inject=fsync:error=EIO {SkvProcess.Program} cert authority");

        Assert.Equal(1, code);
        Assert.Contains("Cannot sync", error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(skv.Folder, "*", SearchOption.AllDirectories));
    }

    [SkippableFact]
    public void The_process_table_for_macOS_has_a_child_with_its_parent_and_a_lasting_identity()
    {
        Skip.If(OperatingSystem.IsWindows() || !File.Exists("/bin/ps"), "this system has no ps");
        using var skv = new Skv();
        using var child = skv.Start("import", "-", "--check");

        var (first, second) = (Find(), Find());

        child.Kill();
        Assert.Equal((Environment.ProcessId, false, first), (first.Parent, first.HasEnded, second));

        ProcessTable.Row Find() => ProcessTable.FromPs().Single(row => row.Self.Id == child.Id);
    }
}
