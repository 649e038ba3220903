using System.Runtime.CompilerServices;
using ShardedKv.Cli.Keys;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class PutChunksTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource[] _sent = Signals();
    private readonly TaskCompletionSource[] _answers = Signals();
    private int _chunks;

    /// <summary>The first chunk always goes alone.</summary>
    public PutChunksTests() => _answers[1].SetResult();

    [Fact]
    public async Task Several_chunks_are_under_way_and_their_answers_come_in_order()
    {
        var all = Send(Rows(chunks: 7, row => row)).Select(chunk => chunk.Answer).ToListAsync().AsTask();
        await _sent[1 + PutChunks.UnderWayMax].Task.WaitAsync(Patience);
        Array.ForEach(_answers[3..], answer => answer.SetResult());

        await StaysUnsentAsync(2 + PutChunks.UnderWayMax);
        _answers[2].SetResult();

        Assert.Equal([1, 2, 3, 4, 5, 6, 7], await all.WaitAsync(Patience));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_chunk_that_repeats_a_key_or_follows_a_longer_value_waits_and_is_not_sent_if_the_caller_stops(
        bool repeats)
    {
        const int InSecond = PutChunks.PutsMax + 5, InThird = InSecond + PutChunks.PutsMax, InFourth = InThird + PutChunks.PutsMax;
        var rows = Rows(chunks: 5, row => repeats && row == InFourth ? InSecond : row, longRow: repeats ? -1 : InThird);
        var chunks = Send(rows).GetAsyncEnumerator();
        Assert.True(await chunks.MoveNextAsync());
        var second = chunks.MoveNextAsync().AsTask();
        await _sent[3].Task.WaitAsync(Patience);
        await StaysUnsentAsync(4);

        _answers[2].SetResult();
        Assert.True(await second.WaitAsync(Patience));
        await chunks.DisposeAsync().AsTask().WaitAsync(Patience);

        Assert.False(_sent[4].Task.IsCompleted);
    }

    [Fact]
    public async Task An_answer_is_reported_while_the_input_stalls()
    {
        var first = await Send(StallingAsync).FirstAsync().AsTask().WaitAsync(Patience);

        Assert.Equal(PutChunks.PutsMax, first.Puts.Length);

        static async IAsyncEnumerable<Put> StallingAsync([EnumeratorCancellation] CancellationToken ended)
        {
            await foreach (var put in Rows(chunks: 2, row => row)(ended))
            {
                yield return put;
            }

            await Task.Delay(Timeout.Infinite, ended);
        }
    }

    [Fact]
    public async Task A_bad_row_is_reported_after_the_chunks_before_it_were_answered()
    {
        await using var chunks = Send(Rows(chunks: 3, row => row < 2 * PutChunks.PutsMax + 5 ? row : throw new FormatException()))
            .GetAsyncEnumerator();
        Assert.True(await chunks.MoveNextAsync());
        var second = chunks.MoveNextAsync().AsTask();
        await StaysUnsentAsync(3);
        _answers[2].SetResult();

        Assert.True(await second);
        await Assert.ThrowsAsync<FormatException>(async () => await chunks.MoveNextAsync());
    }

    private static TaskCompletionSource[] Signals() =>
        [.. Enumerable.Range(0, 8).Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))];

    private static Func<CancellationToken, IAsyncEnumerable<Put>> Rows(
        int chunks, Func<int, int> keyOfRow, int longRow = -1) =>
        _ => Enumerable.Range(0, chunks * PutChunks.PutsMax)
            .Select(row => new Put(Key.FromText($"k{keyOfRow(row):d5}"), new byte[row == longRow ? 2 : 1])).ToAsyncEnumerable();

    private IAsyncEnumerable<(Put[] Puts, int Answer)> Send(Func<CancellationToken, IAsyncEnumerable<Put>> rows) =>
        PutChunks.SendAsync(rows, PutChunks.UnderWayMax, AnswerAsync, CancellationToken.None);

    private async Task<int> AnswerAsync(Put[] puts, CancellationToken ended)
    {
        var number = ++_chunks;
        _sent[number].SetResult();
        await _answers[number].Task.WaitAsync(ended);
        return number;
    }

    private async Task StaysUnsentAsync(int number)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        Assert.False(_sent[number].Task.IsCompleted);
    }
}
