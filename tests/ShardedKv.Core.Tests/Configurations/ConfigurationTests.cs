using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Tests.Configurations;

public sealed class ConfigurationTests
{
    [Fact]
    public void The_text_names_the_owner_of_each_shard()
    {
        var configuration = new Configuration(new(7), 1, [new(default, new(0), new(2)), new(default, new(1), new(1))]);

        Assert.Equal("Configuration c7: s0 in g2, s1 in g1", configuration.ToString());
    }
}
