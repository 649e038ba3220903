namespace ShardedKv.Client.Http;

/// <summary>Has a request answered by whichever node of a cluster can. All that is ever sent again, to the same node or another, is sent again here.</summary>
internal sealed class ClusterHttp : IDisposable
{
    private static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    public ClusterHttp(KvClientOptions options)
    {
        Http = new NodeHttp(options.Proxy);
        Nodes = new KnownNodes(Http, options.Nodes);
    }

    public NodeHttp Http { get; }

    public KnownNodes Nodes { get; }

    /// <summary>Asks until an attempt settles it, or the time has run out.</summary>
    /// <param name="first">Null: the node that helped last.</param>
    /// <returns>The last attempt's verdict, which is not settled when the time has run out.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<Verdict<T>> AskAsync<T>(
        TimeSpan patience, Func<Attempt, Task<Verdict<T>>> ask, CancellationToken cancellation, Uri? first = null)
    {
        var time = TimeProvider.System;
        var began = time.GetTimestamp();
        var (node, pause) = (first ?? Nodes.First, PauseFirst);
        for (var asked = 1; ; asked++)
        {
            var verdict = await ask(new Attempt(node, patience - time.GetElapsedTime(began), asked >= Nodes.GivenCount)).ConfigureAwait(false);
            if (verdict is Verdict<T>.Settled)
            {
                Nodes.Prefer(node);
                return verdict;
            }

            var left = patience - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return verdict;
            }

            switch (verdict)
            {
                case Verdict<T>.Again:
                    break;
                case Verdict<T>.There there when there.Node != node:
                    node = there.Node;
                    break;
                default:
                    if (asked % Nodes.Count == 0)
                    {
                        await Task.Delay(pause < left ? pause : left, time, cancellation).ConfigureAwait(false);
                        pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
                        await Nodes.LearnAsync(left - pause, cancellation).ConfigureAwait(false);
                    }

                    node = Nodes.After(node);
                    break;
            }
        }
    }

    /// <summary>Sends a request once to each node that was given, until one does not say that nothing was done; and from then on, to any node, until the outcome is known.</summary>
    /// <returns>The answer that counts; when none came, the reasons of all. <see cref="NodeAnswer.Lost"/>: a write may have been done.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<NodeAnswer> SendAsync(NodeRequest request, TimeSpan patience, CancellationToken cancellation)
    {
        var isOpen = false;
        NodeAnswer? refusal = null;
        NodeAnswer? partial = null;
        var reasons = new List<string>();
        var verdict = await AskAsync<NodeAnswer>(
            patience,
            async attempt =>
            {
                var answer = await Http.SendAsync(attempt.Node, request, attempt.Left, cancellation).ConfigureAwait(false);
                var isOver = !isOpen && attempt.IsLast;
                switch (answer)
                {
                    case NodeAnswer.Lost when !request.IsRead:
                    case NodeAnswer.Answered { Status: >= 500 and not (501 or 503 or 507) } when !request.IsRead:
                        (isOpen, partial) = (true, null);
                        return request.IsRepeatable ? new Verdict<NodeAnswer>.Elsewhere(answer.Words) : new Verdict<NodeAnswer>.Settled(answer);
                    case NodeAnswer.Answered { Status: 503 }:
                        refusal = answer;
                        break;

                    // Nothing was done this time. What of the time before?
                    case NodeAnswer.Answered { Status: 507 } when isOpen:
                        break;
                    case NodeAnswer.Answered { Body: var parts } when request is { HasParts: true, IsRepeatable: true } && HasFailed(parts, "50"u8):
                        // That nothing was done this time says nothing of a time before.
                        partial = isOpen ? null : answer;
                        isOpen |= HasFailed(parts, "504"u8);
                        return isOver && !isOpen ? new Verdict<NodeAnswer>.Settled(answer) : new Verdict<NodeAnswer>.Elsewhere("some of the keys could not be answered");
                    case NodeAnswer.Answered:
                        return new Verdict<NodeAnswer>.Settled(answer);
                    default:
                        reasons.Add(answer.Words);
                        answer = answer is NodeAnswer.Lost ? new NodeAnswer.Lost(string.Join("; ", reasons)) : new NodeAnswer.Unreachable(string.Join("; ", reasons));
                        break;
                }

                // A node that answered, if only that it cannot, says more than one that does not.
                return isOver ? new Verdict<NodeAnswer>.Settled(partial ?? refusal ?? answer) : new Verdict<NodeAnswer>.Elsewhere(answer.Words);
            },
            cancellation).ConfigureAwait(false);
        return verdict is Verdict<NodeAnswer>.Settled settled ? settled.Value
            : partial ?? (isOpen ? new NodeAnswer.Lost(verdict.Said)
            : refusal ?? new NodeAnswer.Unreachable(verdict.Said));
    }

    /// <summary>Some part's problem document has a status that begins so. No text in JSON has quotes that nothing stands before: only a member's name is found.</summary>
    private static bool HasFailed(ReadOnlyMemory<byte> parts, ReadOnlySpan<byte> status) => parts.Span.IndexOf([.. "\"status\":"u8, .. status]) >= 0;

    /// <inheritdoc />
    public void Dispose() => Http.Dispose();
}
