using System.Text;

namespace ShardedKv.Cli.Terminal;

/// <summary>Drops text that cannot be written. A closed or full standard error must not change what a command does,
/// and neither must a closed terminal keep a node from stopping in order.</summary>
internal sealed class BestEffortWriter(TextWriter inner) : TextWriter
{
    public override Encoding Encoding => inner.Encoding;

    /// <summary>Makes standard error such a writer.</summary>
    public static void WrapStandardError()
    {
        var error = Null;
        Try(() => error = new BestEffortWriter(Console.Error));
        Console.SetError(error);
    }

    public override void Write(char value) => Try(() => inner.Write(value));

    public override void Write(char[] buffer, int index, int count) => Try(() => inner.Write(buffer, index, count));

    public override void Write(string? value) => Try(() => inner.Write(value));

    public override void WriteLine(string? value) => Try(() => inner.WriteLine(value));

    public override void Flush() => Try(inner.Flush);

    private static void Try(Action write)
    {
        try
        {
            write();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // There is nowhere to report it.
        }
    }
}
