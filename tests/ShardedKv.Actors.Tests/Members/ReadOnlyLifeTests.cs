using System.Text;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Members;

/// <summary>The life of the read-only node n5 beside the founders n1 to n3 and the later voter n4.</summary>
public sealed class ReadOnlyLifeTests : IDisposable
{
    private const int Reader = 4;
    private const int Keys = 40;

    private readonly string _target = Directory.CreateTempSubdirectory("skv-read-only-").FullName;

    public void Dispose() => Directory.Delete(_target, recursive: true);

    [Fact]
    public void A_read_only_node_that_names_itself_as_a_founder_does_not_start()
    {
        var config = Akka.Configuration.ConfigurationFactory.ParseString("""
            sharded-kv.node { name = n1, data-directory = unused, read-only = on }
            sharded-kv.bootstrap.nodes = ["n1@127.0.0.1:1"]
            """).WithFallback(ShardedKvExtension.DefaultConfig());

        var refusal = Assert.Throws<SettingsException>(() => ShardedKvSettings.From(config));

        Assert.Contains("cannot found a cluster", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task It_follows_the_cluster_holds_nothing_up_while_it_is_away_and_is_drained()
    {
        var backup = $$"""backup { target = "{{_target.Replace('\\', '/')}}", interval = 36500d }""";
        await using var cluster = new TestCluster(5, groups: 2, $"{MemberCluster.Impatient}\n{backup}", first: 3)
        {
            ReadOnlyNodes = [Reader],
        };
        await cluster.StartAllAsync();
        await MemberCluster.WriteAsync(cluster, Keys, "first", 0, Reader);
        await MemberCluster.JoinAsync(cluster, [1, 2, 3]);
        await MoveAsync(cluster);
        await CopiedAsync(cluster, "first");

        await cluster.StopAsync(Reader);
        await MemberCluster.WriteAsync(cluster, Keys, "second", 0, 1);
        await MoveAsync(cluster);
        await MemberCluster.JoinAsync(cluster, [0, 1, 2]);
        await ChangeAsync(cluster, new Drain([MemberCluster.Node(3)]));
        Assert.Equal(Keys, (await cluster[0].Operator.BackUpAsync()).Keys);
        await MemberCluster.PlacedAsync(cluster, 0, 3, 0, 1, 2);
        cluster.Start(Reader);
        await CopiedAsync(cluster, "second");

        await cluster.StopAsync(Reader);
        cluster.CutOff(Reader);
        cluster.Start(Reader);
        await cluster.ServingAsync(Reader);
        Assert.True(await HasAsync(cluster, "second", TestCluster.Patience / 2));

        cluster.Heal(Reader);
        await ChangeAsync(cluster, new Drain([MemberCluster.Node(Reader)]));
        await TestCluster.UntilAsync(() => Task.FromResult(!cluster.StoresOf(Reader).Any()));
        await MemberCluster.ReadAsync(cluster, Keys, "second", 0, 1, 2);
    }

    private static async Task ChangeAsync(TestCluster cluster, OperationBody operation) =>
        Assert.IsType<OperationAnswer.Done>(
            await cluster[0].ChangeAsync(new RequestId(Guid.NewGuid()), operation, TestCluster.Patience));

    private static async Task MoveAsync(TestCluster cluster)
    {
        var shard = (await cluster[0].MetaAsync())!.LastConfiguration().Shards[0];
        await ChangeAsync(cluster, new Move(shard.Shard, new GroupId(shard.Group.Value == 1 ? 2 : 1)));
    }

    /// <summary>Ends when the read-only node has every value on its own disk, which it shows while it is cut off.
    /// </summary>
    private static async Task CopiedAsync(TestCluster cluster, string value)
    {
        await cluster.ServingAsync(Reader);
        await cluster.SettledAsync(0);
        await TestCluster.UntilAsync(async () =>
        {
            // Only a node that is connected again can answer a linearizable read.
            await MemberCluster.ReadAsync(cluster, Keys, value, Reader);
            cluster.CutOff(Reader);
            var hasAll = await HasAsync(cluster, value, TimeSpan.FromSeconds(1));
            cluster.Heal(Reader);
            return hasAll;
        });
    }

    private static async Task<bool> HasAsync(TestCluster cluster, string value, TimeSpan deadline)
    {
        for (var i = 0; i < Keys; i++)
        {
            var get = new Get(Key.FromText($"key/{i}")) { Tier = ReadTier.Eventual };
            if (await cluster.AskAsync(Reader, get, deadline) is not Found found
                || Encoding.UTF8.GetString(found.Value.Span) != $"{value} {i}")
            {
                return false;
            }
        }

        return true;
    }
}
