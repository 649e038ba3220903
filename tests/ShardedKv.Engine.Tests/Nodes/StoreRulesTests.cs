using ShardedKv.Engine.Nodes;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>Which members of one Akka cluster may have different stores.</summary>
public sealed class StoreRulesTests
{
    private static readonly string Journal = StoreRules.Journal("default");

    public static TheoryData<string> Uses() => new(Journal, StoreRules.Entities("orders"), StoreRules.Failover);

    [Theory, MemberData(nameof(Uses))]
    public void What_is_shared_must_be_in_the_store_of_the_oldest_member_that_has_it(string use)
    {
        var refusal = StoreRules.Evaluate(Member(1, use), [Member(1), Member(2, use)]).Refusal;

        Assert.Contains($"both have {use}.", refusal, StringComparison.Ordinal);
        Assert.Null(StoreRules.Evaluate(Member(1, use), [Member(1, use), Member(2, use)]).Refusal);
    }

    [Fact]
    public void Members_that_are_refused_or_have_no_store_yet_do_not_count() => Assert.Equal(
        (null, null),
        StoreRules.Evaluate(
            Member(1, Journal),
            [Member(2, Journal) with { IsRefused = true }, Member(2, Journal) with { Store = null }]));

    [Fact]
    public void Services_with_different_roles_have_their_own_journals_but_not_their_own_failover()
    {
        var orders = Member(1, Journal, StoreRules.Failover) with { Roles = ["orders"] };

        var (refusal, warning) = StoreRules.Evaluate(Member(2, Journal) with { Roles = ["billing"] }, [orders]);

        Assert.Null(refusal);
        Assert.Contains("both keep serving", warning, StringComparison.Ordinal);
        Assert.NotNull(
            StoreRules.Evaluate(Member(2, StoreRules.Failover) with { Roles = ["billing"] }, [orders]).Refusal);
    }

    private static MemberStore Member(int store, params string[] uses) =>
        new($"host{store}:1", new Guid(store, 0, 0, new byte[8]), [.. uses], [], IsRefused: false);
}
