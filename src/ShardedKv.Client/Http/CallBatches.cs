using System.Buffers;
using System.IO.Pipelines;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Calls;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>Sends the calls that are made for one node at about the same time in one request. Thread-safe.</summary>
/// <remarks>Calls gather while a larger number of them is under way, so batches grow with the load. They wait for at
/// most <see cref="GatherTimeMax"/>, and only once for calls that are slow.</remarks>
internal sealed class CallBatches(NodeHttp http, NodeOffers offers, TimeProvider time) : IThreadPoolWorkItem
{
    public static readonly TimeSpan GatherTimeMax = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private List<WaitingCall> _gathered = [];
    private long _refusedUntil;
    private bool _isQueued;
    private ITimer? _timer;

    // The calls that are under way, without those that were when the timer last fired.
    private Tally _recent = new();

    public bool AreTaken => offers.TakesCalls && time.GetTimestamp() >= Volatile.Read(ref _refusedUntil);

    /// <param name="alone">The call as a request of its own.</param>
    /// <returns>Null if nothing was done, and the call has to be sent by itself.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<NodeAnswer?> SendAsync(
        BatchedCall call, NodeRequest alone, TimeSpan answerTime, CancellationToken cancellation)
    {
        // Encoded now, because a caller that has given up may reuse the memory of its value.
        var waiting = new WaitingCall(call.Encode())
        {
            IsShortcut = alone.IsShortcut,
            Alternatives = alone.Alternatives,
            AnswerTime = answerTime,
        };
        lock (_gate)
        {
            _gathered.Add(waiting);
            SendWhenDue();
        }

        try
        {
            // Most calls may wait as long as their batch does, and need no timer of their own.
            return await (answerTime >= NodeHttp.AnswerTimeMax
                ? waiting.Task.WaitAsync(cancellation)
                : waiting.Task.WaitAsync(answerTime, time, cancellation)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new NodeAnswer.Lost(NodeHttp.NoAnswer(offers.Node, answerTime));
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        List<WaitingCall> gathered;
        lock (_gate)
        {
            (gathered, _gathered, _isQueued) = (_gathered, [], false);
            _timer?.Dispose();
            _timer = null;
            _recent.Calls += gathered.Count;
            foreach (var call in gathered)
            {
                call.Tally = _recent;
            }
        }

        var (first, bytes) = (0, 0);
        for (var next = 0; next < gathered.Count; next++)
        {
            if (next - first == BatchedCall.CallsMax || bytes + gathered[next].Bytes.Length > BatchedCall.BodyBytesMax)
            {
                _ = SendBatchAsync(gathered[first..next]);
                (first, bytes) = (next, 0);
            }

            bytes += gathered[next].Bytes.Length;
        }

        _ = SendBatchAsync(gathered[first..]);
    }

    /// <summary>Under the lock. The batch goes behind the pool's work, in which more callers may be waiting.</summary>
    private void SendWhenDue()
    {
        if (_isQueued || _gathered.Count == 0)
        {
            return;
        }

        if (_gathered.Count >= Math.Min(_recent.Calls, BatchedCall.CallsMax))
        {
            _isQueued = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else
        {
            _timer ??= time.CreateTimer(_ => StopWaiting(), null, GatherTimeMax, Timeout.InfiniteTimeSpan);
        }
    }

    private void StopWaiting()
    {
        lock (_gate)
        {
            _recent = new();
            SendWhenDue();
        }
    }

    private void End(WaitingCall call, NodeAnswer? answer, Exception? failure = null)
    {
        if (failure is null ? call.TrySetResult(answer) : call.TrySetException(failure))
        {
            lock (_gate)
            {
                call.Tally!.Calls--;
                SendWhenDue();
            }
        }
    }

    private async Task ReadAnswersAsync(Stream body, List<WaitingCall> batch, CancellationToken cancellation)
    {
        var input = PipeReader.Create(body, new StreamPipeReaderOptions(bufferSize: 32 * 1024));
        try
        {
            for (var read = default(ReadResult); !read.IsCompleted;)
            {
                read = await input.ReadAsync(cancellation).ConfigureAwait(false);
                var arrived = read.Buffer;
                while (CallAnswer.TryRead(ref arrived, out var answer))
                {
                    var call = batch.ElementAtOrDefault(answer.Place);
                    End(call ?? throw new CoreFormatException("no such call was sent"), AnswerOf(answer));
                }

                input.AdvanceTo(arrived.Start, arrived.End);
            }
        }
        catch (CoreFormatException malformed)
        {
            throw new IOException($"The response is malformed: {malformed.Message}.", malformed);
        }
        finally
        {
            await input.CompleteAsync().ConfigureAwait(false);
        }
    }

    private static NodeAnswer.Answered? AnswerOf(in CallAnswer answer) => answer.Status == 0 ? null
        : new(answer.Status, answer.Body, answer.Revision == 0 ? null : $"\"{answer.Revision}\"", answer.SessionToken)
        {
            ExpiresIn = answer.ExpiresInMilliseconds == 0 ? null : TimeSpan.FromMilliseconds(answer.ExpiresInMilliseconds),
            RetryAfter = answer.RetryAfterSeconds == 0 ? null : TimeSpan.FromSeconds(answer.RetryAfterSeconds),
        };

    private async Task SendBatchAsync(List<WaitingCall> batch)
    {
        try
        {
            var rest = await ExchangeAsync(batch).ConfigureAwait(false);
            batch.ForEach(call => End(call, rest));
        }
#pragma warning disable CA1031 // Each caller gets what a request of its own would have thrown.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            batch.ForEach(call => End(call, null, failure));
        }
    }

    /// <returns>The answer for the calls that have got none; null if they were not done.</returns>
    private async Task<NodeAnswer?> ExchangeAsync(List<WaitingCall> batch)
    {
        var calls = new ArrayBufferWriter<byte>(batch.Sum(static call => call.Bytes.Length));
        batch.ForEach(call => calls.Write(call.Bytes));
        var request = NodeRequest.To(KeyRoutes.Calls, calls.WrittenMemory) with
        {
            IsRepeatable = true,
            IsShortcut = batch.TrueForAll(static call => call.IsShortcut),
            Alternatives = batch.TrueForAll(static call => call.Alternatives.Count > 0) ? batch[0].Alternatives : [],
            ShortestCallTime = batch.Min(static call => call.AnswerTime),
            ReadStream = (body, cancellation) => ReadAnswersAsync(body, batch, cancellation),
        };
        var answer = await http.SendAsync(offers.Node, request, NodeHttp.AnswerTimeMax, default).ConfigureAwait(false);
        var isRefused = answer is NodeAnswer.Answered { Status: >= 300 and < 500 and not (401 or 408 or 429) };
        if (isRefused || answer.Foreign is not null)
        {
            // A proxy may not let this route through.
            var pause = (long)(NodeOffers.RefusedInterval.TotalSeconds * time.TimestampFrequency);
            Volatile.Write(ref _refusedUntil, time.GetTimestamp() + pause);
        }

        return answer switch
        {
            NodeAnswer.Unreachable or NodeAnswer.Answered { Status: (>= 300 and < 500) or 503 } => null,
            NodeAnswer.Lost lost => lost with { IsLasting = false },
            NodeAnswer.Answered { IsSuccess: false } => new NodeAnswer.Lost(answer.Words),
            _ => new NodeAnswer.Lost($"{offers.Node}: the response ended without an answer to this call"),
        };
    }

    private sealed class WaitingCall(byte[] bytes)
        : TaskCompletionSource<NodeAnswer?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public byte[] Bytes => bytes;

        public bool IsShortcut { get; init; }

        public required IReadOnlyList<Uri> Alternatives { get; init; }

        public required TimeSpan AnswerTime { get; init; }

        public Tally? Tally { get; set; }
    }

    private sealed class Tally
    {
        public int Calls { get; set; }
    }
}
