namespace ShardedKv.EndToEnd.Tests;

/// <summary>The settings that containers start with. Here a node has its data and ports elsewhere, and is alone.</summary>
public class ContainerSettingsTests
{
    [Theory]
    [InlineData("hocon/container.conf")]
    [InlineData("deploy/kubernetes/node.conf")]
    public async Task A_node_has_its_name_from_the_container_and_listens_on_all_of_its_addresses(string file)
    {
        using var folder = new TestFolder();
        var ports = FreePorts.Blocks(1);
        await using var node = new TestNode("any", folder.Path, ports.Http, ports.Remote, $$"""
            include "{{Path.Combine(DeployFiles.Root, file)}}"
            sharded-kv {
              node.data-directory = "{{folder.Sub("data")}}"
              http.port = {{ports.Http}}
              bootstrap.nodes = ["localhost@localhost:{{ports.Remote}}"]
            }
            akka.remote.dot-netty.tcp { port = {{ports.Remote}}, public-hostname = localhost }
            """);
        node.Environment["HOSTNAME"] = "localhost";
        using var client = new StatusClient(() => node.Output);

        node.Start();
        var status = await client.WaitForAsync(node.Address, "the node leads its groups", StatusClient.HasLeaders);

        Assert.Equal(["localhost"], status.Nodes.Select(member => member.Name));
        Assert.Contains($"http://0.0.0.0:{ports.Http}/ and 0.0.0.0:{ports.Remote}", node.Output, StringComparison.Ordinal);
    }
}
