namespace ShardedKv.EndToEnd.Tests;

/// <summary>A stand-alone node that cannot go on does not live on as a process that serves nothing: whoever watches it starts it again.</summary>
public class NodeFailureTests
{
    [Fact]
    public async Task A_node_that_cannot_note_its_cluster_ends_with_the_reason_and_a_code()
    {
        using var folder = new TestFolder();
        var ports = FreePorts.Blocks(2);
        var bootstrap = $"sharded-kv.bootstrap.nodes = [\"n1@127.0.0.1:{ports.Remote}\", \"n2@127.0.0.1:{ports.Remote + 1}\"]";
        await using var first = new TestNode("n1", folder.Sub("n1"), ports.Http, ports.Remote, bootstrap);
        await using var second = new TestNode("n2", folder.Sub("n2"), ports.Http + 1, ports.Remote + 1, bootstrap);
        using var status = new StatusClient(() => first.Output);

        first.Start();
        await status.WaitForAsync(first.Address, "n1 answers", _ => true);

        // Where the new manifest is written to, as on a disk without room.
        Directory.CreateDirectory(Path.Combine(first.DataDirectory, "node.manifest.tmp"));
        second.Start();

        Assert.Equal(1, await first.EndedAsync());
        Assert.Contains(
            "skv: the node has failed and cannot serve requests until its process is restarted: "
            + $"Data directory '{first.DataDirectory}': it cannot be used",
            first.Output,
            StringComparison.Ordinal);
    }
}
