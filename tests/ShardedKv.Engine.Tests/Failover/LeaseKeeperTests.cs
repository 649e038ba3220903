using ShardedKv.Core.Meta;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Failover;

public sealed class LeaseKeeperTests
{
    private const long Timeout = 2_000;

    private static readonly Guid Self = new(1, 0, 0, new byte[8]);

    private readonly LeaseKeeper<string> keeper = new(Self, () => new RequestId(Guid.NewGuid()));
    private readonly List<(string To, RenewalAnswerMessage Answer)> answers = [];
    private VerdictRecord record = new(1, Self, 0, []);
    private long now = 100_000;
    private long leaderGap;

    [Fact]
    public void A_new_keeper_grants_nothing_before_it_is_in_the_record()
    {
        record = record with { Keeper = Guid.NewGuid() };

        var change = Round(Renewal("a"));

        Assert.Empty(answers);
        Assert.Equal((2, Self), (change!.Next.Version, change.Next.Keeper));
        record = change.Next;
        Assert.Null(Round(Renewal("a")));
        Assert.False(Assert.Single(answers).Answer.IsDead);
    }

    [Fact]
    public void An_elected_keeper_grants_the_renewals_from_before_its_write_as_soon_as_that_is_committed()
    {
        var time = new MonotonicTime(now);
        record = record with { Keeper = Guid.NewGuid() };
        keeper.ReceiveRenewal("a", Renewal("a"), time);
        keeper.ReadRefused(keeper.BeginRead(time)!.Value);

        var change = keeper.Elected(record, time)!;
        keeper.ReceiveRenewal("b", Renewal("b"), time);
        keeper.Committed(record, time, answers);
        Assert.Empty(answers);
        keeper.Committed(change.Next, time, answers);

        Assert.Equal([("a", false)], answers.Select(answer => (answer.To, answer.Answer.IsDead)));
    }

    [Fact]
    public void An_elected_keeper_grants_nothing_if_another_write_came_first()
    {
        var time = new MonotonicTime(now);
        record = record with { Keeper = Guid.NewGuid() };
        keeper.ReceiveRenewal("a", Renewal("a"), time);

        Assert.NotNull(keeper.Elected(record, time));
        keeper.Committed(record with { Version = 2 }, time, answers);

        Assert.Empty(answers);
    }

    [Fact]
    public void A_write_from_before_the_election_stands_in_for_no_read()
    {
        record = record with { Keeper = Guid.NewGuid() };
        var earlier = Round(Renewal("a"))!;
        var time = new MonotonicTime(now += 60_000);
        keeper.ReceiveRenewal("a", Renewal("a"), time);

        keeper.Elected(record, time);
        keeper.Committed(earlier.Next, time, answers);

        Assert.Empty(answers);
    }

    [Fact]
    public void A_suspect_is_declared_dead_when_its_own_lease_has_run_out()
    {
        Round(Renewal("a"), Renewal("b", timeout: 3_000));
        var silentSince = now;

        var verdict = Assert.Single(RoundsUntilChange(Renewal("a", Suspect("b"))).Next.Latest);

        Assert.Equal((1, "b", 3_000, 3_000), (verdict.Number, verdict.Address, verdict.SilenceMilliseconds, now - silentSince));
    }

    [Fact]
    public void Time_in_which_no_renewal_was_confirmed_does_not_count()
    {
        leaderGap = 600;
        Round(Renewal("a"), Renewal("b"));
        now += 60_000;
        Round(Renewal("a", Suspect("b")));
        var backAt = now;

        RoundsUntilChange(Renewal("a", Suspect("b")));

        Assert.Equal(Timeout, now - backAt);
    }

    [Theory]
    [InlineData(0, 2_000)]
    [InlineData(600, 1_400)]
    [InlineData(1_600, 800)]
    [InlineData(60_000, 2_000)]
    public void A_new_keeper_counts_a_short_time_without_a_leader(long gap, long wait)
    {
        (record, leaderGap) = (record with { Keeper = Guid.NewGuid() }, gap);
        record = Round(Renewal("a"), Renewal("b"))!.Next;
        now += 60_000;
        Round(Renewal("a", Suspect("b")));
        var tookOverAt = now;

        RoundsUntilChange(Renewal("a", Suspect("b")));

        Assert.Equal(wait, now - tookOverAt);
    }

    [Fact]
    public void A_member_gets_no_lease_until_the_verdict_on_it_is_decided()
    {
        var change = RoundsUntilChange(Renewal("a", Suspect("b")));

        Assert.Same(change, Round(Renewal("b")));
        Assert.Empty(answers);

        record = change.Next;
        Round(Renewal("b"));
        Assert.True(Assert.Single(answers).Answer.IsDead);
    }

    [Fact]
    public void The_suspicions_of_a_dead_member_do_not_count()
    {
        record = RoundsUntilChange(Renewal("a", Suspect("b"))).Next;

        Assert.All(Enumerable.Range(0, 30), _ => Assert.Null(Round(Renewal("b", Suspect("a")))));
    }

    [Fact]
    public void A_member_that_has_missed_forgotten_verdicts_is_dead_and_a_new_one_is_not()
    {
        record = record with { Settled = 200, Latest = [new Verdict(200, Id("x"), "x", 0, false, Timeout)] };
        var old = Renewal("a");
        old.Known = 198;

        Round(old, Renewal("b"));

        Assert.Equal([("a", true), ("b", false)], answers.Select(answer => (answer.To, answer.Answer.IsDead)));
        Assert.Empty(answers[1].Answer.Verdicts);
    }

    [Fact]
    public void Of_members_that_cannot_reach_each_other_the_one_with_most_broken_links_is_given_up()
    {
        var change = RoundsUntilChange(
            Renewal("a", Suspect("b", isCutOff: true)),
            Renewal("b", Suspect("a", isCutOff: true), Suspect("c", isCutOff: true)),
            Renewal("c", Suspect("b", isCutOff: true)));

        Assert.Equal(("b", true), change.Next.Latest.Select(verdict => (verdict.Address, verdict.WasCutOff)).Single());
    }

    [Theory, InlineData("a"), InlineData("b")]
    public void Of_two_members_that_cannot_reach_each_other_that_on_a_read_only_node_is_given_up(string readOnly)
    {
        var members = new CutOffMembers();
        List<RenewalMessage> renewals = [Renewal("a", Suspect("b", isCutOff: true))];
        var later = new MonotonicTime(now + FailoverTimes.CutOffReportWindow);

        members.RecordReports(renewals, _ => true, member => member == Id(readOnly), new MonotonicTime(now));
        members.RecordReports(renewals, _ => true, member => member == Id(readOnly), later);

        Assert.True(members.IsRefused(Id(readOnly), later));
    }

    [Fact]
    public void A_member_that_two_read_only_members_cannot_reach_keeps_its_lease()
    {
        var members = new CutOffMembers();
        List<RenewalMessage> renewals =
            [Renewal("b", Suspect("a", isCutOff: true)), Renewal("c", Suspect("a", isCutOff: true))];
        var later = new MonotonicTime(now + FailoverTimes.CutOffReportWindow);

        members.RecordReports(renewals, _ => true, member => member != Id("a"), new MonotonicTime(now));
        members.RecordReports(renewals, _ => true, member => member != Id("a"), later);

        Assert.False(members.IsRefused(Id("a"), later));
        Assert.NotEqual(members.IsRefused(Id("b"), later), members.IsRefused(Id("c"), later));
    }

    private static MemberId Id(string name) => MemberId.Of(name, uid: 1);

    private static SuspectMessage Suspect(string name, bool isCutOff = false) =>
        new() { Member = Id(name).Write(), Address = name, TimeoutMs = Timeout, IsCutOff = isCutOff };

    private static RenewalMessage Renewal(string name, params SuspectMessage[] suspects) =>
        new() { Member = Id(name).Write(), TimeoutMs = Timeout, Suspects = { suspects } };

    private static RenewalMessage Renewal(string name, long timeout) => new() { Member = Id(name).Write(), TimeoutMs = timeout };

    private ReplaceVerdicts RoundsUntilChange(params RenewalMessage[] renewals) =>
        Enumerable.Range(0, 100).Select(_ => Round(renewals)).First(change => change is not null)!;

    private ReplaceVerdicts? Round(params RenewalMessage[] renewals)
    {
        var time = new MonotonicTime(now += FailoverTimes.RenewalInterval);
        answers.Clear();
        foreach (var renewal in renewals)
        {
            keeper.ReceiveRenewal(
                "abc".Select(name => $"{name}").First(name => Id(name).Write() == renewal.Member), renewal, time);
        }

        return keeper.ReadConfirmed(keeper.BeginRead(time)!.Value, record, leaderGap, time, wall: 0, answers);
    }
}
