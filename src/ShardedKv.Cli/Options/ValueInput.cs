using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cli.Options;

/// <summary>Where the writing verbs take the value from: the command line, a file, or standard input.</summary>
internal sealed class ValueInput
{
    private readonly Argument<string?> _value = new("value")
    {
        Description = "The value, as UTF-8 text. Without a value or --file, skv reads standard input. "
            + "If the value begins with a dash, put -- before it.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "Read the value's bytes from this file, or with - from standard input.",
        HelpName = "path",
    };

    public void AddTo(Command command)
    {
        command.Arguments.Add(_value);
        command.Options.Add(_file);
    }

    /// <exception cref="UsageException">Both are given, the file cannot be read, or the value is longer than one request takes.</exception>
    public async Task<byte[]> ReadAsync(ParseResult arguments, CancellationToken cancellation)
    {
        await using var begun = await BeginAsync(arguments, cancellation).ConfigureAwait(false);

        // Scripts know it as the node's refusal.
        return begun.Rest is null
            ? begun.Bytes
            : throw new UsageException(
                $"The value is too large: the limit is {StoreLimits.ValueBytesCeiling} bytes.", ExitCode.Refused);
    }

    /// <summary>The whole value, or the beginning of one that is longer than <see cref="StoreLimits.ValueBytesCeiling"/>.</summary>
    /// <exception cref="UsageException">Both are given, or the file cannot be read.</exception>
    public async Task<BegunValue> BeginAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (text, file) = (arguments.GetValue(_value), arguments.GetValue(_file));
        if (text is not null)
        {
            return file is null ? new BegunValue(Encoding.UTF8.GetBytes(text), null, null) : throw new UsageException("Give the value on the command line or with --file, not both.");
        }

        file = InputPath.FileOf(file);
        try
        {
            if (file is null && !Console.IsInputRedirected)
            {
                await ErrorOutput.LineAsync("reading the value from the terminal; press Ctrl-D to finish.")
                    .ConfigureAwait(false);
            }

            var input = file is null ? Console.OpenStandardInput() : File.OpenRead(file);
            var bytes = await ReadAsync(input, cancellation).ConfigureAwait(false);
            if (bytes.Length > StoreLimits.ValueBytesCeiling)
            {
                return new BegunValue(bytes, input, file is not null && input.CanSeek ? new FileInfo(file) : null);
            }

            await input.DisposeAsync().ConfigureAwait(false);
            return new BegunValue(bytes, null, null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"The value cannot be read: {failure.Message}");
        }
    }

    private static async Task<byte[]> ReadAsync(Stream input, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[64 * 1024];

        // A terminal's read cannot be cancelled: it is left behind.
        while (await input.ReadAsync(buffer, cancellation).AsTask().WaitAsync(cancellation).ConfigureAwait(false) is > 0 and var read)
        {
            bytes.Write(buffer, 0, read);
            if (bytes.Length > StoreLimits.ValueBytesCeiling)
            {
                break;
            }
        }

        return bytes.ToArray();
    }
}

/// <summary>A value as it is read.</summary>
/// <param name="Rest">What comes behind the bytes; null: nothing.</param>
/// <param name="File">Where it comes from; null: standard input or a pipe.</param>
internal sealed record BegunValue(byte[] Bytes, Stream? Rest, FileInfo? File) : IAsyncDisposable
{
    public ValueTask DisposeAsync() => Rest?.DisposeAsync() ?? default;
}
