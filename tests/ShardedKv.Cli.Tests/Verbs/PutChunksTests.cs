using System.Runtime.CompilerServices;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class PutChunksTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource[] _sent = Signals();
    private readonly TaskCompletionSource[] _answers = Signals();

    [Fact]
    public async Task Several_chunks_are_under_way_and_their_answers_come_in_order()
    {
        var all = Send(Rows(chunks: 6, row => row)).Select(chunk => chunk.Answer).ToListAsync().AsTask();
        await _sent[PutChunks.UnderWayMax].Task.WaitAsync(Patience);
        Array.ForEach(_answers[2..], answer => answer.SetResult());

        await StaysUnsentAsync(PutChunks.UnderWayMax + 1);
        _answers[1].SetResult();

        Assert.Equal([1, 2, 3, 4, 5, 6], await all.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_chunk_that_repeats_a_key_waits_and_is_not_sent_if_the_caller_stops()
    {
        var chunks = Send(Rows(chunks: 4, row => row == 2 * PutChunks.PutsMax + 5 ? 0 : row)).GetAsyncEnumerator();
        var first = chunks.MoveNextAsync().AsTask();
        await _sent[2].Task.WaitAsync(Patience);
        await StaysUnsentAsync(3);

        _answers[1].SetResult();
        Assert.True(await first.WaitAsync(Patience));
        await chunks.DisposeAsync().AsTask().WaitAsync(Patience);

        Assert.False(_sent[3].Task.IsCompleted);
    }

    [Fact]
    public async Task An_answer_is_reported_while_the_input_stalls()
    {
        _answers[1].SetResult();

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
        var first = chunks.MoveNextAsync().AsTask();
        await _sent[2].Task.WaitAsync(Patience);
        Array.ForEach(_answers, answer => answer.SetResult());

        Assert.True(await first && await chunks.MoveNextAsync());
        await Assert.ThrowsAsync<FormatException>(async () => await chunks.MoveNextAsync());
    }

    private static TaskCompletionSource[] Signals() =>
        [.. Enumerable.Range(0, 8).Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))];

    private static Func<CancellationToken, IAsyncEnumerable<Put>> Rows(int chunks, Func<int, int> keyOfRow) =>
        _ => Enumerable.Range(0, chunks * PutChunks.PutsMax)
            .Select(row => new Put(Key.FromText($"k{keyOfRow(row)}"), "v"u8.ToArray())).ToAsyncEnumerable();

    private IAsyncEnumerable<(Put[] Puts, int Answer)> Send(Func<CancellationToken, IAsyncEnumerable<Put>> rows) =>
        PutChunks.SendAsync(rows, AnswerAsync, CancellationToken.None);

    private async Task<int> AnswerAsync(Put[] puts, int number, CancellationToken ended)
    {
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
