using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Tests.Groups;

/// <summary>Clusters where a part of a key decides its shard, and those of before, where all of it does.</summary>
public sealed class KeyHashingTests
{
    private const int Shards = 16;

    private static readonly StoreLimits ByTag = new() { Hashing = KeyHashing.Tag };

    // Keys of one tag whose whole bytes lie elsewhere.
    private static readonly string[] Together = [.. Enumerable.Range(0, 8).Select(number => $"{{cart17}}/{number}")];

    [Fact]
    public void Keys_with_one_tag_are_in_one_shard()
    {
        var group = GroupUnderTest.Serving(ByTag, Shards);
        Put(group);

        Assert.Equal([Together.Length], Sizes(group));
        Assert.All(Together, key => Assert.IsType<Found>(group.Get(key)));
    }

    [Fact]
    public void An_older_cluster_goes_on_by_whole_keys()
    {
        var group = GroupUnderTest.Serving(shards: Shards);
        Put(group);

        Assert.True(Sizes(group).Length > 1);
        Assert.All(Together, key => Assert.IsType<Found>(group.Get(key)));
    }

    [Fact]
    public void Limits_without_the_field_are_those_of_an_older_cluster() =>
        Assert.Equal(KeyHashing.WholeKey, Messages.Read(new LimitsMessage { KeyBytesMax = 1, SessionLifetimeMs = 1, SessionRepliesMax = 1, SessionsMax = 1 }).Hashing);

    /// <summary>Programs that go by whole keys would look for them in other shards.</summary>
    [Fact]
    public void A_configuration_of_such_a_cluster_stops_programs_that_do_not_know_tags()
    {
        ReadOnlyMemory<byte> command = GroupCommandCodec.Encode(new ApplyConfiguration(GroupUnderTest.Configuration(1), ByTag));

        // An entry's header is at least this, and a replica that knows less does not apply it.
        Assert.Equal(FeatureLevels.KeyTags, CommandLevel.Of(command));
    }

    [Fact]
    public void A_move_takes_along_what_was_written_to_the_shard_of_the_tag_meanwhile()
    {
        var group = GroupUnderTest.Serving(ByTag, Shards);
        Put(group);
        var shard = ShardOf("cart17");

        var touched = TouchedRows.Of(group.Log, shard.Shard, shard.Range, KeyHashing.Tag);

        Assert.All(Together, key => Assert.Contains(StoreKeys.ValueRowOf(Encoding.UTF8.GetBytes(key)), touched));
    }

    [Fact]
    public void An_export_says_by_what_its_keys_belong_to_the_shard()
    {
        var group = GroupUnderTest.Serving(ByTag, Shards);
        Put(group);
        using var snapshot = group.Store.Snapshot();
        var export = group.Machine.Export(ShardOf("cart17").Shard, default, snapshot)!;
        var check = new ExportCheck();
        var rows = export.Pieces().Skip(1).Sum(block => check.Take(block).Length);

        Assert.Equal((Together.Length, KeyHashing.Tag), (rows, check.Header!.Hashing));
    }

    private static void Put(GroupUnderTest group)
    {
        for (var i = 0; i < Together.Length; i++)
        {
            Assert.IsType<Done>(group.Apply(GroupUnderTest.Put(i + 1, Together[i], "v")));
        }
    }

    private static ShardAssignment ShardOf(string text) => GroupUnderTest.Configuration(1, Shards).Find(Key.FromText(text).RoutingKey)!;

    /// <summary>Revisions of the shards that were written to.</summary>
    private static long[] Sizes(GroupUnderTest group)
    {
        using var snapshot = group.Store.Snapshot();
        return [.. group.Machine.Status(snapshot).Shards.Select(shard => shard.Revision.Value).Where(revision => revision > 0)];
    }
}
