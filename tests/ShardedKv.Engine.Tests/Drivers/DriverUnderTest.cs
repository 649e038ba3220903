using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A life of the first of three replicas, and what the others say to it.</summary>
internal static class DriverUnderTest
{
    public static readonly ReplicaId Self = new(1);
    public static readonly ReplicaId Second = new(2);
    public static readonly ReplicaId Third = new(3);
    public static readonly Membership Three = Membership.Of(Self, Second, Third);

    public static RaftDriver Fresh(DriverOptions? options = null, ReplicaOptions? raft = null) =>
        new RaftReplay(Self, Three).Finish(
            StoreState.Empty, raft ?? new ReplicaOptions { Self = Self }, seed: 1, options);

    /// <summary>Of term 1, with its Noop at 1 committed and applied, and no write out.</summary>
    public static RaftDriver Leader(DriverOptions? options = null, ReplicaOptions? raft = null)
    {
        var driver = Fresh(options, raft);
        driver.Tick(new MonotonicTime(0), new LogTime(1));
        driver.Campaign();
        Drive.AllOf(driver);
        driver.Receive(new PreVoteReply(true) { From = Second, To = Self, Term = Term.Zero });
        Drive.AllOf(driver);
        driver.Receive(new VoteReply(true) { From = Second, To = Self, Term = new Term(1) });
        Drive.AllOf(driver);
        Acknowledge(driver, Second, 1);
        Acknowledge(driver, Third, 1);
        Drive.AllOf(driver);
        Assert.Equal(ReplicaRole.Leader, driver.Status.Role);
        Assert.Equal(new LogIndex(1), driver.Status.Applied);
        return driver;
    }

    /// <summary>Proposes, has it acknowledged by the second, and applied. The third has the first entry only.</summary>
    public static void Commit(RaftDriver driver, long tag, int bytes = 1)
    {
        driver.Submit(new ProposalTag(tag), new byte[bytes]);
        Drive.AllOf(driver);
        Acknowledge(driver, Second, driver.Status.LastLog.Index.Value);
        Drive.AllOf(driver);
    }

    /// <summary>The follower lacks <paramref name="previous"/>, and says that its log may agree before
    /// <paramref name="next"/>.</summary>
    public static void Reject(RaftDriver driver, ReplicaId from, long previous, long next) =>
        driver.Receive(new AppendRejected(new LogIndex(previous), new LogPosition(new LogIndex(next), Term.Zero), 0)
        {
            From = from,
            To = Self,
            Term = driver.Status.Term,
        });

    public static void Acknowledge(RaftDriver driver, ReplicaId from, long match, long round = 0) =>
        driver.Receive(
            new AppendAccepted(new LogIndex(match), round) { From = from, To = Self, Term = driver.Status.Term });

    /// <summary>The second answers every append that is on its way with its round.</summary>
    public static void AnswerRound(RaftDriver driver)
    {
        foreach (var append in Sent<AppendEntries>(Drive.Drain(driver)).Where(append => append.To == Second))
        {
            Acknowledge(driver, Second, append.Last.Value, append.ReadRound);
        }
    }

    public static IEnumerable<T> Sent<T>(IEnumerable<DriverEffect> effects)
        where T : Message => effects.OfType<Send>().Select(send => send.Message).OfType<T>();

    /// <summary>From the second.</summary>
    public static AppendEntries Append(
        long term, LogPosition previous, long commit, params ImmutableArray<Entry> entries) =>
        new(previous, entries, new LogIndex(commit), 0) { From = Second, To = Self, Term = new Term(term) };

    public static Entry Noop(long index, long term) =>
        new(new LogIndex(index), new Term(term), EntryKind.Noop, default);

    public static Entry Normal(long index, long term, int bytes = 1) =>
        new(new LogIndex(index), new Term(term), EntryKind.Normal, new byte[bytes]);

    public static Entry Change(long index, long term, Membership membership) =>
        new(new LogIndex(index), new Term(term), EntryKind.Membership, MembershipCodec.Encode(membership));

    public static LogPosition Position(long index, long term) => new(new LogIndex(index), new Term(term));

    public static JournalSequence Numbered(long sequence) => new(sequence);

    public static IEnumerable<string> Commands(Entry entry) =>
        EntryBatchCodec.Decode(entry.Payload).Commands.Select(command => Convert.ToHexString(command.Span));
}
