using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Client.Http;
using ShardedKv.Http.Problems;

namespace ShardedKv.Cli.Operations;

/// <summary>What the commands share that send a node one order, which is safe to repeat.</summary>
internal static class SingleOrder
{
    public static TransferException FailureOf(NodeAnswer answer) => answer switch
    {
        _ when answer.IsUnknownPath || (answer as NodeAnswer.Answered)?.Is(ProblemTypes.NoSuchResource) == true => new(
            ExitCode.Refused, "the node runs a version without this command. Upgrade all nodes first."),
        NodeAnswer.Answered unknown when unknown.Is(ProblemTypes.NotKnownTaken) =>
            new(ExitCode.OutcomeUnknown, answer.Words),
        NodeAnswer.Answered { Status: < 500 and not 429 } => new(ExitCode.Refused, answer.Words),
        NodeAnswer.Lost => new(
            ExitCode.OutcomeUnknown, $"{answer.Words.TrimEnd('.')}. It may still take effect, and is safe to retry."),
        _ => new(ExitCode.Unavailable, answer.Words),
    };
}
