using Microsoft.Extensions.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting.Tests;

public sealed class OptionsTests
{
    [Fact]
    public void Only_what_is_said_becomes_hocon()
    {
        var options = new ShardedKvOptions { Zone = "a", Shards = 16, Settings = { ["raft.tick"] = "10ms" } };

        var config = OptionsConfig.Of(options);

        string[] all = ["node.name", "node.data-directory", "node.zone", "groups", "shards", "replication-factor", "bootstrap.nodes", "raft.tick"];
        Assert.Equal(["node.zone", "shards", "raft.tick"], all.Where(path => config.HasPath($"sharded-kv.{path}")));
        Assert.Equal(("a", "16", "10ms"), (config.GetString("sharded-kv.node.zone"), config.GetString("sharded-kv.shards"), config.GetString("sharded-kv.raft.tick")));
    }

    [Theory]
    [InlineData("""C:\data\new "shop".1""")]
    [InlineData("/daten/Bücher ${HOME} # 1")]
    public void A_text_arrives_as_it_is(string path) =>
        Assert.Equal(path, OptionsConfig.Of(new ShardedKvOptions { DataDirectory = path }).GetString("sharded-kv.node.data-directory"));

    [Theory, InlineData("raft.tock"), InlineData("sharded-kv.raft.tick"), InlineData("raft"), InlineData("")]
    public void A_setting_that_there_is_not_is_named(string path)
    {
        var refused = Assert.Throws<SettingsException>(() => OptionsConfig.Of(new ShardedKvOptions { Settings = { [path] = "1" } }));

        Assert.Equal(
            $"ShardedKvOptions.Settings: '{path}' is not a setting in the section sharded-kv; "
            + "give the path relative to that section, such as raft.tick",
            refused.Message);
    }

    [Fact]
    public void The_preferred_zone_for_leaders_goes_from_a_section_to_its_setting()
    {
        var options = OptionsSection.Read(Section(("PreferredLeaderZone", "east")));

        Assert.Equal("east", OptionsConfig.Of(options).GetString("sharded-kv.preferred-leader-zone"));
    }

    [Theory, InlineData("ReadOnly", "node.read-only"), InlineData("RefuseWrites", "node.refuse-writes")]
    public void The_options_of_a_read_only_node_go_from_a_section_to_their_settings(string option, string setting)
    {
        var options = OptionsSection.Read(Section((option, "true")));

        Assert.Equal("on", OptionsConfig.Of(options).GetString($"sharded-kv.{setting}"));
    }

    [Fact]
    public void A_section_of_the_applications_configuration_is_read_whole()
    {
        var options = OptionsSection.Read(Section(
            ("NodeName", "n1"), ("dataDirectory", "/data"), ("Zone", "a"), ("Groups", "2"), ("Shards", "16"), ("ReplicationFactor", "1"),
            ("Bootstrap:Nodes:0", "n1@a:1"), ("Bootstrap:Nodes:1", "n2@b:1"), ("Settings:journal.kind", "sqlite"), ("Settings:raft:tick", "10ms")));

        Assert.Equal(("n1", "/data", "a", 2, 16, 1), (options.NodeName, options.DataDirectory, options.Zone, options.Groups, options.Shards, options.ReplicationFactor));
        Assert.Equal(["n1@a:1", "n2@b:1"], Assert.IsType<KvBootstrap.OfNodes>(options.Bootstrap).Named.AsEnumerable());
        Assert.Equal(("sqlite", "10ms"), (options.Settings["journal.kind"], options.Settings["raft.tick"]));
    }

    [Theory]
    [InlineData("NodeNames", "n1", "Store:NodeNames: is not an option of the store. The options are NodeName, ")]
    [InlineData("Shards", "many", "Store:Shards: must be a whole number, but is 'many'")]
    [InlineData("Bootstrap", "yes", "Store:Bootstrap: must be Alone, or contain ")]
    public void What_cannot_be_meant_is_named_with_its_place(string key, string value, string expected)
    {
        var refused = Assert.Throws<SettingsException>(() => OptionsSection.Read(Section((key, value))));

        Assert.StartsWith(expected, refused.Message, StringComparison.Ordinal);
    }

    private static IConfigurationSection Section(params (string Key, string Value)[] entries) => new ConfigurationBuilder()
        .AddInMemoryCollection(entries.Select(entry => KeyValuePair.Create($"Store:{entry.Key}", (string?)entry.Value)))
        .Build().GetSection("Store");
}
