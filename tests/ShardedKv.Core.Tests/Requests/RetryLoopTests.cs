using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Tests.Requests;

/// <summary>The loop, in a time that passes only during its pauses.</summary>
public sealed class RetryLoopTests
{
    private static readonly Put Write = new(Key.FromText("k"), new byte[1]);
    private static readonly Done Applied = new(new Revision(1));
    private static readonly Busy ForTenSeconds = new(TimeSpan.FromSeconds(10));
    private static readonly OutcomeUnknown Unknown = new("the answer was lost");
    private static readonly RetryPolicy NoJitter = new() { PauseMax = TimeSpan.Zero };

    private readonly JumpingTime _time = new();

    [Theory]
    [InlineData(60, new[] { 25, 15, 5 }), InlineData(10, new[] { 10, 10, 5 }), InlineData(null, new[] { 0, 0, 0 })]
    public async Task Each_attempt_gets_the_time_that_is_left_up_to_its_limit(int? limit, int[] deadlines)
    {
        var store = new Replying(ForTenSeconds, ForTenSeconds, ForTenSeconds);
        var policy = NoJitter with { AttemptMax = limit is { } seconds ? TimeSpan.FromSeconds(seconds) : null };

        Assert.Same(ForTenSeconds, await AskAsync(policy, store));

        Assert.Equal(deadlines, store.Asked.Select(asked => (int)asked.Deadline.GetValueOrDefault().TotalSeconds));
        Assert.All(store.Asked, asked => Assert.Same(Write, asked.Request));
        Assert.Equal(20, _time.Seconds);
    }

    [Fact]
    public async Task An_unknown_outcome_is_replaced_by_a_result_but_not_by_a_later_failure()
    {
        Assert.Same(Applied, await AskAsync(NoJitter, new Replying(Unknown, ForTenSeconds, Applied)));
        Assert.Same(Unknown, await AskAsync(NoJitter, new Replying(Unknown, new ReadOnly("full"))));
    }

    [Fact]
    public async Task An_idempotent_request_for_many_keys_is_repeated_until_each_key_has_its_answer()
    {
        var (partial, whole) = (new ManyAnswered([Applied, ForTenSeconds]), new ManyAnswered([Applied, Applied]));

        Assert.Same(whole, await AskAsync(NoJitter with { IsIdempotent = true }, new Replying(partial, whole)));
        Assert.Same(partial, await AskAsync(NoJitter, new Replying(partial, whole)));
        Assert.Equal(10, _time.Seconds);
    }

    [Fact]
    public async Task A_cancellation_throws_unless_the_caller_needs_the_outcome_of_its_write()
    {
        var (store, cancelled) = (new Replying(Unknown), new CancellationToken(canceled: true));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => AskAsync(NoJitter, new Replying(Unknown), cancelled));
        Assert.Same(Unknown, await AskAsync(NoJitter with { ReturnsWhenCancelled = true }, store, cancelled));

        Assert.False(Assert.Single(store.Asked).IsCancelled);
    }

    [Fact]
    public void A_blocking_call_through_a_view_keeps_its_thread_and_the_id_of_its_write()
    {
        var store = new Replying(Unknown, new Busy(TimeSpan.FromMilliseconds(2)), Applied);

        BlockingCall.Run(() => store.WithTimeout(TimeSpan.FromMinutes(1)).SendAsync(Write, default).AsTask());

        Assert.Equal(3, store.Asked.Count);
        Assert.All(store.Asked, asked => Assert.True(asked.IsBlocking));
        Assert.NotNull(Assert.Single(store.Asked.Select(asked => ((KvWrite)asked.Request).Id).Distinct()));
    }

    private Task<KvReply> AskAsync(RetryPolicy policy, Replying store, CancellationToken cancellation = default) =>
        new RetryLoop(policy, TimeSpan.FromSeconds(25), _time).AskAsync(store, Write, cancellation);

    /// <summary>Gives these replies in turn.</summary>
    private sealed class Replying(params KvReply[] replies) : IServesBlockingCalls
    {
        public List<(KvRequest Request, TimeSpan? Deadline, bool IsCancelled, bool IsBlocking)> Asked { get; } = [];

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            Asked.Add((request, deadline, cancellation.IsCancellationRequested, BlockingCall.Current is not null));
            return Task.FromResult(replies[Asked.Count - 1]);
        }
    }
}
