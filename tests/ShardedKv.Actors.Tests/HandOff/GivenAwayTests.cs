using System.Globalization;
using ShardedKv.Actors.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using Xunit.Abstractions;

namespace ShardedKv.Actors.Tests.HandOff;

/// <summary>Measures the memory of the whole process: nothing may run beside it. SKV_MOVED_MEBIBYTES sets another size of the shard.</summary>
[CollectionDefinition(nameof(GivenAwayTests), DisableParallelization = true)]
[Collection(nameof(GivenAwayTests))]
[Trait("Category", "Long")]
public sealed class GivenAwayTests(ITestOutputHelper output)
{
    private const int Moves = 10;
    private const int ValueBytes = 16 << 10;

    // Buffers and the logs' tails breathe by so much, whatever moves.
    private const long BreathMax = 4 << 20;

    private static readonly long ShardBytes =
        (long.TryParse(Environment.GetEnvironmentVariable("SKV_MOVED_MEBIBYTES"), CultureInfo.InvariantCulture, out var asked) ? asked : 16) << 20;

    [Trait("Scenario", "31")]
    [Fact]
    public async Task After_ten_moves_of_a_large_shard_its_sources_have_the_memory_and_the_disk_that_they_had()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 2, "hand-off.ahead-rest = 0, replica.compaction { bytes-min = 1MiB, tail-bytes-max = 1MiB }");
        var shard = (await cluster[0].MetaAsync())!.LastConfiguration().Shards.First(assigned => assigned.Group == new GroupId(1));
        await FillAsync(cluster, shard.Range);
        await MoveAsync(cluster, shard.Shard, 2);
        var before = GC.GetTotalMemory(forceFullCollection: true);

        for (var move = 0; move < Moves; move++)
        {
            await MoveAsync(cluster, shard.Shard, 1 + (move % 2));
        }

        // What is deleted is given back in steps, by the stores' own time.
        var (after, source) = (0L, 0L);
        await TestCluster.UntilAsync(() =>
        {
            (after, source) = (GC.GetTotalMemory(forceFullCollection: true), SizeOf(cluster, "g1"));
            return Task.FromResult(after <= before + Math.Max(BreathMax, ShardBytes / 20)
                && source <= cluster.Nodes * ShardBytes / 20
                && SizeOf(cluster, "g2") <= cluster.Nodes * ShardBytes * 5 / 4);
        });
        for (var node = 0; node < cluster.Nodes; node++)
        {
            await cluster.StopAsync(node);
        }

        // The last source has given the shard to the group that still holds it.
        output.WriteLine(
            $"{Moves} moves of {ShardBytes >> 20} MiB; memory {before >> 10} then {after >> 10} KiB; "
            + $"stores of the source {SizeOf(cluster, "g1") >> 10} KiB, of the holder {SizeOf(cluster, "g2") >> 10} KiB");
        Assert.InRange(SizeOf(cluster, "g1"), 1, cluster.Nodes * ShardBytes / 20);
        Assert.InRange(SizeOf(cluster, "g2"), cluster.Nodes * ShardBytes, cluster.Nodes * ShardBytes * 5 / 4);
    }

    private static async Task FillAsync(TestCluster cluster, RoutingRange range)
    {
        var keys = Enumerable.Range(0, int.MaxValue).Select(number => Key.FromText($"large/{number}")).Where(key => range.Contains(key.RoutingKey));
        await Parallel.ForEachAsync(keys.Take((int)(ShardBytes / ValueBytes)), new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (key, _) =>
        {
            // Values that compress would take no space to give back.
            var value = new byte[ValueBytes];
            Random.Shared.NextBytes(value);
            Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, new Put(key, value)));
        });
    }

    /// <summary>Ends when the former group has deleted the shard.</summary>
    private static async Task MoveAsync(TestCluster cluster, ShardId shard, int group)
    {
        Assert.IsType<OperationAnswer.Done>(await cluster[0].ChangeAsync(new RequestId(Guid.NewGuid()), new Move(shard, new GroupId(group)), TestCluster.Patience));
        await TestCluster.UntilAsync(async () =>
        {
            var status = await cluster[0].StatusAsync(TimeSpan.FromSeconds(1));
            return status.Shards.All(row => row.State == "Serving") && status.Groups.All(row => row.Frozen.IsEmpty);
        });
    }

    private static long SizeOf(TestCluster cluster, string group) => Enumerable.Range(0, cluster.Nodes).Sum(node => Directory
        .EnumerateDirectories(Path.Combine(cluster.DirectoryOf(node), "stores"), $"{group}-*")
        .Sum(store => new DirectoryInfo(store).EnumerateFiles("*", SearchOption.AllDirectories)
            .Sum(file => file.Exists ? file.Length : 0)));
}
