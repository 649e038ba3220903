namespace ShardedKv.EndToEnd.Tests;

/// <summary>An operator outside of compose or Kubernetes, who reaches only one node.</summary>
public sealed class OneAddressTests
{
    /// <summary>With it, the other nodes and one backup use the last release.</summary>
    private static readonly string Older =
        Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM") ?? SkvProcess.Program;

    [Fact]
    public async Task Backup_restore_and_health_work_through_a_port_forward()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(
            folder.Sub("nodes"), 3, "sharded-kv { shards = 6, groups = 3 }", prepare: node => node.Program = Older);
        await nodes[0].StopAsync();
        nodes[0].Program = SkvProcess.Program;
        nodes[0].Start();
        await nodes.Status.WaitForAsync(nodes[0].Address, "another node leads a group with data", status =>
            StatusClient.Level(status) && status.Groups.Any(group => group.Group > 0 && group.LeaderNode != "n1"));
        using var forward = new PortForward(nodes[0].Address);
        string[] outside = ["--address", forward.Address, "--timeout", "20s"];
        var pairs = Enumerable.Range(0, 30).SelectMany(n => new[] { $"key{n}", $"{n}" });
        await SucceedAsync(["put", .. pairs, .. outside]);

        await SucceedAsync(["backup", "--out", folder.Sub("backup"), .. outside]);
        await SucceedAsync(["backup", "--out", folder.Sub("older"), .. outside], Older);
        await SucceedAsync(["delete", "key7", .. outside]);
        await SucceedAsync(["restore", "--from", folder.Sub("backup"), "--overwrite", .. outside]);

        Assert.Equal("7", await SucceedAsync(["get", "key7", .. outside]));
        Assert.StartsWith("healthy", await SucceedAsync(["health", .. outside]), StringComparison.Ordinal);
    }

    private static async Task<string> SucceedAsync(string[] arguments, string? program = null)
    {
        using var process = SkvProcess.Create(arguments);
        process.StartInfo.FileName = program ?? SkvProcess.Program;
        process.Start();
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"skv {arguments[0]}: code {process.ExitCode}\n{await output}{await error}");
        return await output;
    }
}
