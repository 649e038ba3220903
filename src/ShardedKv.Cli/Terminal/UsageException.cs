namespace ShardedKv.Cli.Terminal;

/// <summary>The command line is wrong in a way that its parser does not see.</summary>
internal sealed class UsageException(string message, ExitCode code = ExitCode.Usage) : Exception(message)
{
    public ExitCode Code => code;
}
