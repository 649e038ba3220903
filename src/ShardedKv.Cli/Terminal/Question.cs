namespace ShardedKv.Cli.Terminal;

/// <summary>Asks for a confirmation on standard error, and reads it from standard input.</summary>
internal static class Question
{
    /// <returns>Whether the user has typed the word.</returns>
    public static async Task<bool> AskAsync(string consent, CancellationToken cancellation)
    {
        await Console.Error.WriteAsync($"Type '{consent}' to go on: ", cancellation).ConfigureAwait(false);
        var line = await Task.Run(Console.In.ReadLine, CancellationToken.None).WaitAsync(cancellation)
            .ConfigureAwait(false);
        return string.Equals(line?.Trim(), consent, StringComparison.OrdinalIgnoreCase);
    }
}
