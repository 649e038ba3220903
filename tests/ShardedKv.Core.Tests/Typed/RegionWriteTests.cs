using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Tests.Typed;

/// <summary>Which typed writes go to a region of this process without a request ID, and which are sent again.</summary>
public sealed class RegionWriteTests
{
    private static readonly Done Written = new(new Revision(7));

    public static TheoryData<KvReply> RepliesThatDidNothing => new(
        new Busy(TimeSpan.Zero),
        new Unavailable("there is no leader"),
        Rejections.Of(RejectReason.SessionExpired),
        Rejections.Of(RejectReason.SessionInFuture));

    [Fact]
    public async Task A_write_to_one_key_has_no_id_even_through_a_view()
    {
        var region = new ScriptedRegion(Written, Written);

        Assert.Equal(Written.Revision, await region.PutAsync("k", 1));
        Assert.True(await region.WithPrefix("shop/").DeleteAsync("k"));

        Assert.Equal([null, null], region.Ids);
    }

    [Fact]
    public async Task A_write_without_an_id_is_not_sent_again_after_an_unknown_outcome()
    {
        var region = new ScriptedRegion(new OutcomeUnknown("the node is stopping"), Written);

        var failure = await Assert.ThrowsAsync<KvOutcomeUnknownException>(() => region.PutAsync("k", 1));

        Assert.True(failure.MayHaveBeenApplied);
        Assert.Equal([null], region.Ids);
    }

    [Theory, MemberData(nameof(RepliesThatDidNothing), DisableDiscoveryEnumeration = true)]
    public async Task After_an_attempt_that_did_nothing_the_retries_share_one_id(KvReply first)
    {
        var region = new ScriptedRegion(first, new OutcomeUnknown("the answer is lost"), Written);

        Assert.Equal(Written.Revision, await region.PutAsync("k", 1));

        Assert.NotNull(region.Ids[1]);
        Assert.Equal([null, region.Ids[1], region.Ids[1]], region.Ids);
    }

    [Fact]
    public async Task A_rejection_and_full_disks_are_reported_after_one_attempt()
    {
        var region = new ScriptedRegion(Rejections.Of(RejectReason.LockLost), new ReadOnly("the disks are full"));

        await Assert.ThrowsAsync<KvRejectedException>(() => region.PutAsync("k", 1));
        await Assert.ThrowsAsync<KvUnavailableException>(() => region.PutAsync("k", 1));

        Assert.Equal([null, null], region.Ids);
    }

    [Fact]
    public async Task An_attempt_that_has_used_up_the_timeout_is_the_last()
    {
        var region = new ScriptedRegion(new Unavailable("there is no leader"), Written);

        var failure = await Assert.ThrowsAsync<KvUnavailableException>(
            () => region.WithTimeout(TimeSpan.FromTicks(1)).PutAsync("k", 1));

        Assert.False(failure.MayHaveBeenApplied);
        Assert.Equal([null], region.Ids);
    }

    [Fact]
    public async Task A_request_of_several_steps_has_an_id_from_its_first_attempt()
    {
        var region = new ScriptedRegion(new RangeDeleted(3));

        Assert.Equal(3, await region.DeletePrefixAsync("k"));

        Assert.NotNull(Assert.Single(region.Ids));
    }

    [Fact]
    public async Task A_region_that_may_give_up_early_gets_an_id_from_the_first_attempt()
    {
        var region = new ScriptedRegion(new OutcomeUnknown("the lease is lost"), Written)
        {
            RetriesUntilDeadline = false,
        };

        Assert.Equal(Written.Revision, await region.PutAsync("k", 1));

        Assert.NotNull(region.Ids[0]);
        Assert.Equal([region.Ids[0], region.Ids[0]], region.Ids);
    }

    [Fact]
    public async Task Cancelling_ends_the_wait_for_a_write_without_an_id()
    {
        var region = new ScriptedRegion();
        using var cancellation = new CancellationTokenSource();
        var writing = region.PutAsync("k", 1, cancellation.Token);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
        Assert.Equal([null], region.Ids);
    }

    /// <summary>Gives these replies in their order, and is silent afterwards.</summary>
    private sealed class ScriptedRegion(params KvReply[] replies) : IKvStore, IStoreInternals
    {
        public List<Guid?> Ids { get; } = [];

        public bool IsRegion => true;

        public KvStore View => new(this, ViewOptions.Default);

        public bool RetriesUntilDeadline { get; init; } = true;

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            Ids.Add(((KvWrite)request).Id?.Value);
            return Ids.Count <= replies.Length
                ? Task.FromResult(replies[Ids.Count - 1])
                : new TaskCompletionSource<KvReply>().Task.WaitAsync(cancellation);
        }
    }
}
