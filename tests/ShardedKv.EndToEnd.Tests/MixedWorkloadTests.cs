using System.Diagnostics;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A short run of the mixed workload on real processes, with each kind of fault at least once.</summary>
[Collection(Alone.Name)]
public sealed class MixedWorkloadTests(ITestOutputHelper output)
{
    private const string Project = "ShardedKv.EndToEnd.Benchmarks";

    private static readonly TimeSpan EndMax = TimeSpan.FromMinutes(10);

    [Trait("Category", "Long")]
    [SkippableFact]
    public async Task Every_reply_through_every_api_is_right_while_nodes_fail_and_shards_move()
    {
        Skip.IfNot(
            OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");
        var built = AppContext.BaseDirectory.Replace("ShardedKv.EndToEnd.Tests", Project, StringComparison.Ordinal);
        string[] arguments = ["mixed", "--minutes", "0.5"];
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(built, Project), arguments)
        {
            // A failed run leaves its data and its histories there.
            WorkingDirectory = Path.GetTempPath(),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (said, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());

        using var late = new CancellationTokenSource(EndMax);
        using var killing = late.Token.Register(() => process.Kill(entireProcessTree: true));
        await process.WaitForExitAsync();

        var report = await said + await errors;
        output.WriteLine(report);
        Assert.True(process.ExitCode == 0, report);
    }
}
