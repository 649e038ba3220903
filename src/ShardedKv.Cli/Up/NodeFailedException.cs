using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Up;

/// <summary>A node of <c>skv up</c> cannot run; the message ends with its own words.</summary>
internal sealed class NodeFailedException(ExitCode code, string message) : Exception(message)
{
    public ExitCode Code { get; } = code;
}
