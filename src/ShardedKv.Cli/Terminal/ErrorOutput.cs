namespace ShardedKv.Cli.Terminal;

/// <summary>Messages on standard error. They often quote input, so each is escaped and shortened here.</summary>
internal static class ErrorOutput
{
    /// <summary>Writes one line that begins with "skv: ".</summary>
    public static Task LineAsync(string message) => Console.Error.WriteLineAsync("skv: " + MessageText.Line(message));

    /// <summary>Reports something that does not change the exit code.</summary>
    public static Task WarnAsync(string message) => LineAsync("warning: " + message);
}
