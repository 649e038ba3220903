using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Commands on their way into entries, and to their one answer.</summary>
public sealed class ProposalTests
{
    [Fact]
    public void Proposals_that_arrive_during_a_write_are_one_entry_when_it_is_done()
    {
        var driver = Leader();

        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        var first = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.Submit(new ProposalTag(2), new byte[] { 2 });
        driver.Submit(new ProposalTag(3), new byte[] { 3 });
        Assert.Empty(Drive.Drain(driver));
        driver.JournalWritten(first.Token);

        var second = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        var entry = Assert.Single(second.Event.Entries);
        Assert.Equal(["02", "03"], Commands(entry));
        Assert.Equal(["01"], Commands(Assert.Single(first.Event.Entries)));
    }

    [Fact]
    public void An_entrys_log_time_is_that_of_the_newest_applied_entry_and_the_time_since()
    {
        var driver = Leader();
        driver.Tick(new MonotonicTime(1000), new LogTime(5000));
        driver.Tick(new MonotonicTime(1100), new LogTime(4000));
        Drive.Drain(driver);

        driver.Submit(new ProposalTag(1), new byte[] { 1 });

        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        Assert.Equal(new LogTime(5100), EntryBatchCodec.Decode(write.Event.Entries[0].Payload).LogTime);
    }

    [Fact]
    public void Proposals_before_the_first_tick_wait_for_it_since_an_entry_needs_a_log_time()
    {
        var driver = new RaftReplay(Self, Membership.Of(Self)).Finish(
            StoreState.Empty, new ReplicaOptions { Self = Self }, seed: 1);
        driver.Campaign();
        Drive.AllOf(driver);

        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        Assert.Empty(Drive.AllOf(driver));
        driver.Tick(new MonotonicTime(100), new LogTime(5000));

        var apply = Assert.Single(Drive.AllOf(driver).OfType<Apply>());
        Assert.Equal(new LogTime(5000), EntryBatchCodec.Decode(apply.Entry.Payload).LogTime);
    }

    [Fact]
    public void Origins_come_with_their_entry_when_it_is_committed_and_durable_here()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.Submit(new ProposalTag(2), new byte[] { 2 });

        Acknowledge(driver, Second, 2);
        Assert.Empty(Drive.Drain(driver).OfType<Apply>());
        driver.JournalWritten(write.Token);

        var apply = Assert.Single(Drive.Drain(driver).OfType<Apply>());
        Assert.Equal(new LogIndex(2), apply.Entry.Index);
        Assert.Equal(new ProposalTag(1), Assert.Single(apply.Origins));
    }

    [Fact]
    public void Who_does_not_lead_refuses_at_once_with_a_hint()
    {
        var driver = Fresh();
        driver.Receive(Append(1, LogPosition.Zero, 0));
        Drive.AllOf(driver);

        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        driver.Read(new ReadTag(2), ReadMode.Linearizable, default);

        var effects = Drive.Drain(driver);
        var refused = Assert.IsType<RefuseProposals>(effects[0]);
        Assert.Equal((new ProposalTag(1), RefusalKind.NotLeader, Second), (Assert.Single(refused.Tags), refused.Kind, refused.LeaderHint!.Value));
        Assert.Equal(RefusalKind.NotLeader, Assert.IsType<RefuseReads>(effects[1]).Kind);
    }

    [Fact]
    public void A_proposal_whose_entry_is_overwritten_is_refused_as_lost_and_a_buffered_one_as_not_done()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        driver.Submit(new ProposalTag(2), new byte[] { 2 });

        driver.Receive(Append(2, Position(1, 1), 1, Noop(2, 2)));

        var effects = Drive.Drain(driver);
        var refused = effects.OfType<RefuseProposals>().ToList();
        Assert.Equal(2, refused.Count);
        Assert.Equal((new ProposalTag(2), RefusalKind.NotLeader), (Assert.Single(refused[0].Tags), refused[0].Kind));
        Assert.Equal(
            (new ProposalTag(1), RefusalKind.LeadershipLost), (Assert.Single(refused[1].Tags), refused[1].Kind));

        driver.JournalWritten(write.Token);
        foreach (var later in effects.OfType<WriteJournal>())
        {
            driver.JournalWritten(later.Token);
        }

        driver.Receive(Append(2, Position(2, 2), 2));
        var applied = Drive.Drain(driver).OfType<Apply>().ToList();
        Assert.Equal([2L], applied.Select(apply => apply.Entry.Term.Value));
        Assert.All(applied, apply => Assert.Empty(apply.Origins));
    }

    [Fact]
    public void A_proposal_of_a_deposed_leader_that_is_committed_after_all_is_answered()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        Drive.AllOf(driver);

        driver.Receive(Append(2, Position(2, 1), 2, Noop(3, 2)));

        var effects = Drive.AllOf(driver);
        Assert.Empty(effects.OfType<RefuseProposals>());
        Assert.Equal(new ProposalTag(1), Assert.Single(effects.OfType<Apply>().First().Origins));
    }

    [Fact]
    public void Beyond_its_bounds_a_proposal_is_busy_until_earlier_ones_are_applied()
    {
        var driver = Leader(new DriverOptions { ProposalsMax = 2 });
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        driver.Submit(new ProposalTag(2), new byte[] { 2 });
        driver.Submit(new ProposalTag(3), new byte[] { 3 });

        var effects = Drive.Drain(driver);
        var refused = Assert.Single(effects.OfType<RefuseProposals>());
        Assert.Equal((new ProposalTag(3), RefusalKind.Busy), (Assert.Single(refused.Tags), refused.Kind));

        driver.JournalWritten(Assert.Single(effects.OfType<WriteJournal>()).Token);
        Acknowledge(driver, Second, 2);
        Drive.AllOf(driver);
        driver.Submit(new ProposalTag(4), new byte[] { 4 });
        Assert.Empty(Drive.Drain(driver).OfType<RefuseProposals>());
    }

    [Fact]
    public void Bytes_are_bounded_too_and_one_proposal_always_fits()
    {
        var driver = Leader(new DriverOptions { ProposalBytesMax = 10 });

        driver.Submit(new ProposalTag(1), new byte[100]);
        driver.Submit(new ProposalTag(2), new byte[1]);

        Assert.Equal(
            new ProposalTag(2), Assert.Single(Assert.Single(Drive.Drain(driver).OfType<RefuseProposals>()).Tags));
    }

    [Theory]
    [InlineData(2, 100), InlineData(100, 2)]
    public void One_command_of_the_group_itself_fits_into_a_queue_that_clients_have_filled(int countMax, int bytesMax)
    {
        var driver = Leader(new DriverOptions { ProposalsMax = countMax, ProposalBytesMax = bytesMax });
        driver.Submit(new ProposalTag(1), new byte[1]);
        driver.Submit(new ProposalTag(2), new byte[1]);

        driver.Submit(new ProposalTag(3), new byte[1]);
        driver.Submit(new ProposalTag(4), new byte[50], isOwn: true);
        driver.Submit(new ProposalTag(5), new byte[1], isOwn: true);

        var refused = Drive.Drain(driver).OfType<RefuseProposals>().SelectMany(refusal => refusal.Tags);
        Assert.Equal([new ProposalTag(3), new ProposalTag(5)], refused);
    }

    [Fact]
    public void A_large_buffer_becomes_several_entries_in_order()
    {
        var driver = Leader(new DriverOptions { EntryBytesMax = 10, EntryCommandsMax = 3 });
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        Drive.Drain(driver);
        for (byte i = 2; i < 10; i++)
        {
            driver.Submit(new ProposalTag(i), i == 5 ? new byte[20] : new[] { i });
        }

        var lengths = new List<int>();
        for (var token = 3; lengths.Sum() < 8; token++)
        {
            driver.JournalWritten(new PersistToken(token));
            var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
            lengths.Add(Commands(Assert.Single(write.Event.Entries)).Count());
        }

        Assert.Equal([3, 1, 3, 1], lengths);
    }

    [Fact]
    public void Two_pieces_of_a_copy_never_share_an_entry()
    {
        var driver = Leader();
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        Drive.Drain(driver);
        var stage = new Stage(new(0), new(2), null, CopyCursor.ChangesFrom(new(5)), [], null);
        var piece = HandOffCommandCodec.Encode(stage);
        driver.Submit(new ProposalTag(2), piece);
        driver.Submit(new ProposalTag(3), new byte[] { 3 });
        driver.Submit(new ProposalTag(4), piece);

        driver.JournalWritten(new PersistToken(3));

        var write = Assert.Single(Drive.Drain(driver).OfType<WriteJournal>());
        Assert.Equal(2, Commands(Assert.Single(write.Event.Entries)).Count());
    }

    [Fact]
    public void A_single_replica_leads_and_commits_alone()
    {
        var replay = new RaftReplay(Self, Membership.Of(Self));
        var driver = replay.Finish(StoreState.Empty, new ReplicaOptions { Self = Self }, seed: 1);

        driver.Tick(new MonotonicTime(0), new LogTime(1));
        driver.Campaign();
        var role = Drive.AllOf(driver).OfType<LeadershipChanged>().Last().Status.Role;
        driver.Submit(new ProposalTag(1), new byte[] { 1 });
        driver.Read(new ReadTag(2), ReadMode.Linearizable, default);
        var effects = Drive.AllOf(driver);

        Assert.Equal(ReplicaRole.Leader, role);
        Assert.Equal(new ProposalTag(1), Assert.Single(Assert.Single(effects.OfType<Apply>()).Origins));
        Assert.Equal(new ReadTag(2), Assert.Single(Assert.Single(effects.OfType<ServeReads>()).Tags));
    }
}
