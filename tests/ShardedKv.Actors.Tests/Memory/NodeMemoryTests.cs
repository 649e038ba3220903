using Akka.Configuration;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Actors.Tests.Memory;

/// <summary>The memory budget and its accounts.</summary>
public sealed class NodeMemoryTests
{
    private const int Mebibyte = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("25%", 192), InlineData("50 %", 384), InlineData("1%", 32), InlineData("2GiB", 2048)]
    public void The_budget_is_a_share_of_the_memory_or_a_size_and_its_parts_add_up(string setting, long mebibytes)
    {
        var plan = Plan(setting);

        Assert.Equal(mebibytes * Mebibyte, plan.Budget);
        Assert.InRange(plan.Clients + plan.Gathered + plan.Logs + plan.Memtables, plan.Budget - 100, plan.Budget);
    }

    [Theory]
    [InlineData("0%"), InlineData("101%"), InlineData("half"), InlineData("50"), InlineData("12.5%")]
    public void A_budget_that_makes_no_sense_is_refused_by_name(string setting) =>
        Assert.Contains("sharded-kv.memory.budget", Assert.Throws<SettingsException>(() => Plan(setting)).Message);

    [Theory]
    [InlineData("", 20, 25), InlineData("memory.budget = 2GiB", 256, 512), InlineData("memory.budget = 8GiB", 256, 1024)]
    [InlineData("store { node-memtable-bytes-max = 1GiB, node-cache-bytes-max = 2GiB }", 1024, 2048)]
    public void The_stores_take_their_memory_from_the_budget_unless_it_is_set(string store, long memtables, long cache)
    {
        var memory = ShardedKvSettings.From(ConfigurationFactory.ParseString($$"""
            sharded-kv {
              node { name = n1, data-directory = d }
              bootstrap.nodes = ["n1@127.0.0.1:1"]
              memory.budget = 100MiB
              {{store}}
            }
            """)).Store.Memory!;

        Assert.Equal((memtables * Mebibyte, cache * Mebibyte), (memory.MemtableBytesMax, memory.CacheBytesMax));
    }

    [Theory]
    [InlineData("memory.budget = 100MiB", 8, 8), InlineData("memory.budget = 640MiB", 8, 16)]
    [InlineData("memory.budget = 8GiB", 8, 32), InlineData("memory.budget = 8GiB\nstore.memtable-bytes-max = 2MiB", 2, 2)]
    public void A_table_of_RocksDB_grows_with_the_budget_unless_its_size_is_set(string setting, long table, long ofRocksDb)
    {
        var store = ShardedKvSettings.From(ConfigurationFactory.ParseString($$"""
            sharded-kv {
              node { name = n1, data-directory = d }
              bootstrap.nodes = ["n1@127.0.0.1:1"]
              {{setting}}
            }
            """)).Store;

        Assert.Equal((table * Mebibyte, ofRocksDb * Mebibyte), (store.MemtableBytesMax, store.RocksDbMemtableBytesMax!.Value));
    }

    [Fact]
    public void No_use_takes_the_part_of_another_and_together_they_stay_within_the_budget()
    {
        var memory = new ClientMemory(1_000);

        var taken = Enum.GetValues<MemoryUse>().Reverse().Select(use => TakeAll(memory, use)).ToArray();

        Assert.Equal([600, 100, 100, 100, 100], taken);
    }

    [Fact]
    public void One_large_request_fits_whatever_its_size()
    {
        var memory = new ClientMemory(1_000);

        Assert.True(memory.TryTake(MemoryUse.Large, 5_000));
        Assert.False(memory.TryTake(MemoryUse.Large, 1));
        Assert.True(memory.TryTake(MemoryUse.Small, 100));
    }

    [Fact]
    public async Task A_waiter_gets_what_is_released_and_one_that_gives_up_takes_nothing()
    {
        var memory = new ClientMemory(1_000);
        var held = TakeAll(memory, MemoryUse.Large);
        using var leaving = new CancellationTokenSource();
        var gone = memory.TakeAsync(MemoryUse.Large, 100, Patience, leaving.Token);
        var patient = memory.TakeAsync(MemoryUse.Large, 100, Patience, CancellationToken.None);

        Assert.False(await memory.TakeAsync(MemoryUse.Large, 100, TimeSpan.FromMilliseconds(1), CancellationToken.None));
        await leaving.CancelAsync();
        Assert.False(await gone);
        memory.Release(MemoryUse.Large, held);

        Assert.True(await patient);
        Assert.Equal(100, memory.Held(MemoryUse.Large));
    }

    [Fact]
    public void A_value_that_was_read_is_dropped_when_there_is_no_room_and_the_reply_to_a_write_is_not()
    {
        var memory = new ClientMemory(2 * Mebibyte);
        var replies = new RepliesInTransit(memory);
        var (first, written) = (Large(), new Replaced(new Revision(1), new byte[Mebibyte]));

        Assert.Same(first, replies.Admit(first));
        Assert.IsType<Busy>(replies.Admit(Large()));
        Assert.IsType<Found>(replies.Admit(new Found(new byte[100], new Revision(1))));
        Assert.Same(written, replies.Admit(written));
        replies.Release(first);
        replies.Release(written);

        Assert.Equal(0, memory.Held(MemoryUse.Replies));
    }

    [Fact]
    public void A_peer_that_does_not_read_holds_only_its_share_of_replies_and_none_once_it_is_lost()
    {
        var memory = new ClientMemory(100 * Mebibyte);
        var replies = new RepliesInTransit(memory);
        var outbox = new Outbox(new PeerSettings(), replies);

        for (var number = 1; number <= 50; number++)
        {
            Assert.True(outbox.TryAdd(new RequestReply(new Correlation(number), replies.Admit(Large()))));
        }

        Assert.InRange(memory.Held(MemoryUse.Replies), 10 * Mebibyte, 11 * Mebibyte);
        outbox.Reset();
        Assert.Equal(0, memory.Held(MemoryUse.Replies));
    }

    [Fact]
    public void Requests_cannot_take_the_room_of_entries_in_the_queue_to_a_peer()
    {
        var outbox = new Outbox(new PeerSettings { QueueBytesMax = 2_000 });
        Assert.True(outbox.TryAdd(new GroupId(1), new ReplicaRequest(new Correlation(1), false, new byte[1_900])));
        var entry = new Entry(new LogIndex(1), new Term(1), EntryKind.Normal, new byte[1_000]);
        var append = new AppendEntries(LogPosition.Zero, [entry], new LogIndex(0), 0)
        {
            From = new ReplicaId(1),
            To = new ReplicaId(2),
            Term = new Term(1),
        };

        Assert.True(outbox.TryAdd(new SendRaft(new GroupId(1), append)));
    }

    [Fact]
    public void A_log_may_use_what_the_others_leave_and_always_an_equal_share()
    {
        var logs = new LogMemory(900);
        logs.Report(new GroupId(1), 50);
        logs.Report(new GroupId(2), 50);

        Assert.Equal(800, logs.Report(new GroupId(3), 800));
        Assert.Equal(300, logs.Report(new GroupId(1), 50));
        logs.Forget(new GroupId(3));
        Assert.Equal(850, logs.Report(new GroupId(1), 50));
    }

    private static Found Large() => new(new byte[Mebibyte], new Revision(1));

    private static long TakeAll(ClientMemory memory, MemoryUse use)
    {
        while (memory.TryTake(use, 10))
        {
        }

        return memory.Held(use);
    }

    private static MemoryPlan Plan(string setting) => MemoryPlan.Read(
        new SettingsReader(ConfigurationFactory.ParseString($"sharded-kv.memory.budget = {setting}"), "sharded-kv"),
        768 * Mebibyte);
}
