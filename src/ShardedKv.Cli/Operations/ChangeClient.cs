using System.Globalization;
using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client.Http;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary>Has a change of groups, shards or nodes done, through whichever node takes it. Every attempt has the same Idempotency-Key, so that it is done once, however
/// often it is asked for.</summary>
internal sealed class ChangeClient(ClusterHttp cluster)
{
    /// <summary>How long one attempt takes at most; below what <see cref="NodeHttp"/> waits for an answer.</summary>
    private static readonly TimeSpan AttemptMax = TimeSpan.FromSeconds(10);

    private const string InProgress = "the operation was accepted and is still in progress";

    /// <summary>What is known of the change while its end is not.</summary>
    private enum Known
    {
        NotSent,
        Sent,
        Taken,
    }

    /// <returns>With the number of the configuration that it made.</returns>
    /// <exception cref="ChangeFailedException">It was refused, or <paramref name="patience"/> has run out; says what is known.</exception>
    public async Task<OperationDocument> RunAsync(OperationBody body, string key, TimeSpan patience, CancellationToken cancellation)
    {
        var (known, mayArriveLater, isPending) = (Known.NotSent, false, false);
        OperationDocument? explained = null;
        var route = ClusterRoutes.All.Single(route => route.Id == OperationBodyJson.KindOf(body));
        var request = (NodeRequest.To(route, OperationBodyJson.Write(body)) with { TakesTimeout = true })
            .With(StoreHeaders.IdempotencyKey, key);

        // Whoever is asked first may be gone when the others' addresses are needed.
        await cluster.Nodes.LearnAsync(patience, cancellation).ConfigureAwait(false);
        var verdict = await cluster.AskAsync<OperationDocument>(
            patience,
            async attempt =>
            {
                var left = attempt.Left < AttemptMax ? attempt.Left : AttemptMax;
                var answer = await cluster.Http.SendAsync(attempt.Node, request, left, cancellation).ConfigureAwait(false);
                (var wasPending, isPending) = (isPending, answer is NodeAnswer.Answered { Status: 202 });
                switch (answer)
                {
                    case NodeAnswer.Answered { Status: 200 } done:
                        return new Verdict<OperationDocument>.Settled(OperationJson.Read(done.Body.Span));
                    case NodeAnswer.Answered { Status: 202 } pending:
                        // The same again waits on for it.
                        known = Known.Taken;
                        explained = Explained(pending.Body.Span) ?? explained;
                        return new Verdict<OperationDocument>.Again(InProgress);
                    case NodeAnswer.Lost or NodeAnswer.Unreachable { IsSlow: true }
                        when wasPending && attempt.Left <= AttemptMax:
                        // The timeout usually cuts the last attempt short, which says nothing about the node.
                        isPending = true;
                        return new Verdict<OperationDocument>.Elsewhere(InProgress);
                    case NodeAnswer.Unreachable { IsLasting: true } when known == Known.NotSent && attempt.IsLast:
                        throw new ChangeFailedException(ExitCode.Unavailable, answer.Words);
                    case NodeAnswer.Lost { IsLasting: true } when known != Known.Taken && attempt.IsLast:
                        throw new ChangeFailedException(
                            ExitCode.OutcomeUnknown,
                            $"{answer.Words} Run the same command with --key {key} to finish it or get its result.");
                    case NodeAnswer.Answered { Problem.Name: "" } when known != Known.NotSent:
                        // Somebody else's refusal of this attempt says nothing about an earlier one.
                        return new Verdict<OperationDocument>.Elsewhere(answer.Words);
                    case { IsAccessDenied: true } when known != Known.NotSent:
                        throw new ChangeFailedException(
                            ExitCode.OutcomeUnknown,
                            $"The change may have begun, but its retry was refused: {answer.Words} "
                            + $"Run the same command with --key {key} to finish it or get its result.");
                    case NodeAnswer.Answered when Retries.RateLimitPause(answer) is { } pause:
                        return new Verdict<OperationDocument>.Again(answer.Words, pause);
                    case NodeAnswer.Unreachable:
                        return new Verdict<OperationDocument>.Elsewhere("no node can be reached: " + answer.Words);
                    case NodeAnswer.Lost or NodeAnswer.Answered { Status: >= 500 }:
                        // What was taken stays so, whatever is heard later.
                        known = known > Known.Sent ? known : Known.Sent;
                        mayArriveLater |= answer is not NodeAnswer.Answered { Status: 503 } busy
                            || busy.Is(ProblemTypes.NotKnownTaken);
                        return new Verdict<OperationDocument>.Elsewhere(answer.Words);
                    case NodeAnswer.Answered refusal
                        when refusal.Is(ProblemTypes.Refused) && mayArriveLater && known != Known.Taken:
                        // The meta group does not record a refused submission. A node that stood still can hand in
                        // the earlier attempt when the reason has passed.
                        throw new ChangeFailedException(
                            ExitCode.OutcomeUnknown,
                            $"{answer.Words} An earlier attempt may still be carried out if that reason passes. "
                            + "Check with 'skv operations'.");
                    default:
                        throw new ChangeFailedException(ExitCode.Refused, answer.Words);
                }
            },
            cancellation).ConfigureAwait(false);
        return verdict is Verdict<OperationDocument>.Settled settled
            ? settled.Value
            : throw GivenUp(known, explained, verdict.Said, key, patience);
    }

    /// <returns>Null unless the body says what the change waits for. A proxy's body may be anything.</returns>
    private static OperationDocument? Explained(ReadOnlySpan<byte> body)
    {
        try
        {
            return OperationJson.Read(body) is { WaitingFor: not null } document ? document : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="explained">The last answer that said what the change waits for, if any did.</param>
    private static ChangeFailedException GivenUp(
        Known known, OperationDocument? explained, string said, string key, TimeSpan patience)
    {
        var (code, words) = known switch
        {
            Known.NotSent => (ExitCode.Unavailable, "nothing was done"),
            Known.Sent => (ExitCode.OutcomeUnknown,
                $"the outcome is unknown; run the same command with --key {key} to finish it or get its result"),
            _ when explained is not null => (ExitCode.OutcomeUnknown,
                $"it is waiting for {explained.WaitingFor}; run the same command with --key {key} to keep waiting, "
                + $"or 'skv cancel {explained.Operation}' to take it back"),
            _ => (ExitCode.OutcomeUnknown,
                $"the cluster is still working on it; run the same command with --key {key} to keep waiting"),
        };
        return new ChangeFailedException(code, string.Create(
            CultureInfo.InvariantCulture,
            $"not done within {patience.TotalSeconds} s: {words}. Last response: {said}"));
    }
}
