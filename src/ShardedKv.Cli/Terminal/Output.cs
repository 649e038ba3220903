namespace ShardedKv.Cli.Terminal;

/// <summary>A verb's result, on standard output. What cannot be written there is an error of its own, and no answer of the store.</summary>
internal static class Output
{
    /// <summary>Whoever read standard output has ended, as 'head' does once it has its lines; what is written is
    /// lost, and no error.</summary>
    public static bool HasNoReader =>
        OperatingSystem.IsWindows() ? WindowsPipe.HasNoReader() : Posix.IsHungUp(descriptor: 1);

    /// <exception cref="OutputException">It cannot be written.</exception>
    public static Task LineAsync(string text) => TextAsync(text + Environment.NewLine);

    /// <summary>Writes text for people, with control characters escaped.</summary>
    /// <exception cref="OutputException">It cannot be written.</exception>
    public static Task TextAsync(string text) =>
        WriteAsync(() => Console.Out.WriteAsync(MessageText.Report(text).ReplaceLineEndings()));

    /// <summary>Writes the bytes as they are.</summary>
    /// <exception cref="OutputException">They cannot be written.</exception>
    public static Task BytesAsync(ReadOnlyMemory<byte> bytes) => WriteAsync(async () =>
    {
        await using var output = Console.OpenStandardOutput();
        await output.WriteAsync(bytes).ConfigureAwait(false);
    });

    private static async Task WriteAsync(Func<Task> write)
    {
        try
        {
            await write().ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            throw new OutputException($"The command was carried out, but its result cannot be written to standard output: {failure.Message}");
        }
    }
}
