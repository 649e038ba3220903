using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Http.Problems;

namespace ShardedKv.Client.Tests;

/// <summary>A watch that a node has accepted goes on while a shard is silent, however the reply has come.</summary>
public sealed class WatchSilenceTests
{
    private const string ReleasedText =
        "this node does not hear the leader of a watched shard; ask again with the same token, at another node if "
        + "there is one";

    private static readonly Watch All = new(KeyRange.All);

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_released_nodes_text_of_silence_does_not_end_a_watch(bool isHttp)
    {
        var reply = Received(ReleasedText, isHttp);
        await using var watch = new Answering(reply).WatchRepliesAsync(All).GetAsyncEnumerator();

        Assert.True(await watch.MoveNextAsync());

        Assert.Same(reply, watch.Current);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Any_other_first_failure_ends_a_watch(bool isHttp)
    {
        await using var watch =
            new Answering(Received("this node has stopped", isHttp)).WatchRepliesAsync(All).GetAsyncEnumerator();

        await Assert.ThrowsAsync<WatchException>(async () => await watch.MoveNextAsync());
    }

    [Fact]
    public void The_cause_changes_neither_equality_nor_the_printed_reply()
    {
        var (plain, silent) = (new Unavailable(ReleasedText), UnavailableReplies.WatchedShardSilent);

        Assert.Equal(plain, silent);
        Assert.Equal((plain.GetHashCode(), plain.ToString()), (silent.GetHashCode(), silent.ToString()));
        Assert.NotEqual(new Unavailable("another reason"), silent);
    }

    private static KvReply Received(string text, bool isHttp) => isHttp
        ? new ReceivedProblem(503, "unavailable", "Unavailable", text).ReplyTo(All)
        : ReplyCodec.Decode(ReplyCodec.Encode(new Unavailable(text)));

    private sealed class Answering(KvReply reply) : IKvStore
    {
        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            Task.FromResult(reply);
    }
}
