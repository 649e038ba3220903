using Akka.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting.Tests;

public sealed class NodePlanTests
{
    private static readonly Surroundings Machine =
        new("till_7.lan", "10.0.0.7:9080", HasCluster: false, (given, _) => given ?? "/default", _ => null);

    [Fact]
    public void Nothing_said_is_one_node_in_the_default_directory()
    {
        var plan = NodePlan.Of(Config.Empty, null, Machine);

        Assert.Equal("till-7-lan-9080", plan.Node);
        Assert.Equal("/default", plan.DataDirectory);
        Assert.Equal(["till-7-lan-9080@10.0.0.7:9080"], plan.Nodes.AsEnumerable());
    }

    [Fact]
    public void A_directory_keeps_its_nodes_name_whatever_the_machine_is_called_now()
    {
        var settings = ConfigurationFactory.ParseString("sharded-kv.node.data-directory = /data");

        var plan = NodePlan.Of(settings, null, Machine with { NameIn = path => path == "/data" ? "n5" : null });

        Assert.Equal("n5", plan.Node);
    }

    [Fact]
    public void The_nodes_name_is_looked_for_in_the_directory_that_is_found()
    {
        var settings = ConfigurationFactory.ParseString("sharded-kv.node.data-directory = \"~/skv\"");
        var around = Machine with { FindDirectory = (_, _) => "/x", NameIn = path => path == "/x" ? "n5" : null };

        var plan = NodePlan.Of(settings, null, around);

        Assert.Equal(("n5", "/x"), (plan.Node, plan.DataDirectory));
    }

    [Fact]
    public void A_new_node_has_the_name_that_the_list_gives_its_address()
    {
        var settings = ConfigurationFactory.ParseString("""sharded-kv.bootstrap.nodes = ["n1@10.0.0.6:9080", "n2@10.0.0.7:9080"]""");

        Assert.Equal("n2", NodePlan.Of(settings, null, Machine).Node);
    }

    [Fact]
    public void A_node_with_a_dns_name_does_not_found_a_cluster_alone()
    {
        var settings = ConfigurationFactory.ParseString("sharded-kv.bootstrap.dns-name = skv");

        var both = Assert.Throws<SettingsException>(() => NodePlan.Of(settings, KvBootstrap.Alone, Machine));

        Assert.Equal("sharded-kv.bootstrap.dns-name", both.Path);
        Assert.Empty(NodePlan.Of(settings, null, Machine).Nodes);
    }

    [Fact]
    public void A_read_only_node_must_be_told_how_to_find_the_others()
    {
        var settings = OptionsConfig.Of(new ShardedKvOptions { ReadOnly = true });

        var refused = Assert.Throws<SettingsException>(() => NodePlan.Of(settings, null, Machine));

        Assert.Contains("a read-only node cannot run alone", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_machines_name_is_cut_to_a_nodes()
    {
        var name = NodePlan.Of(Config.Empty, null, Machine with { Machine = new string('m', 200) }).Node;

        Assert.Equal(new string('m', 59) + "-9080", name);
    }

    [Fact]
    public void Where_a_cluster_runs_a_store_for_each_member_has_to_be_meant()
    {
        var refused = Assert.Throws<SettingsException>(() => NodePlan.Of(Config.Empty, null, Machine with { HasCluster = true }));

        Assert.StartsWith(
            "ShardedKvOptions.Bootstrap: must be set when Akka.Cluster is used. Use KvBootstrap.FromCluster(nodes: 3)",
            refused.Message, StringComparison.Ordinal);
        Assert.Single(NodePlan.Of(Config.Empty, KvBootstrap.Alone, Machine with { HasCluster = true }).Nodes);
    }
}
