using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Options;

/// <summary>A request's JSON from a file or standard input, as editors and shells save it: UTF-8 with a mark in front or without, UTF-16 with one, and any line ends.</summary>
/// <param name="what">The text is: "batch".</param>
/// <param name="parts">What it has: "operations".</param>
internal sealed class TextInput(string what, string parts)
{
    public const string EncodingRemedy = "Use UTF-8, and put binary values in value64, as base64url.";

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = $"Read the {parts} from this file. The default, or -, is standard input.",
        HelpName = "path",
    };

    public void AddTo(Command command) => command.Options.Add(_file);

    /// <param name="lettersMax">Of the text.</param>
    /// <param name="parse">Takes UTF-8; throws a <see cref="FormatException"/>.</param>
    /// <exception cref="UsageException">The file cannot be read, or has something else.</exception>
    public async Task<T> ReadAsync<T>(ParseResult arguments, int lettersMax, Func<ReadOnlyMemory<byte>, T> parse, CancellationToken cancellation)
    {
        var file = InputPath.FileOf(arguments.GetValue(_file));
        try
        {
            if (file is null && !Console.IsInputRedirected)
            {
                await ErrorOutput.LineAsync($"reading the {what} from the terminal; press Ctrl-D to finish.")
                    .ConfigureAwait(false);
            }

            // A terminal's read cannot be cancelled: it is left behind.
            await using var input = file is null ? Console.OpenStandardInput() : File.OpenRead(file);
            using var reader = new StrictText(input);
            var text = new StringBuilder();
            var buffer = new char[64 * 1024];
            while (await reader.ReadAsync(buffer, cancellation).AsTask().WaitAsync(cancellation).ConfigureAwait(false) is > 0 and var read)
            {
                if (text.Append(buffer, 0, read).Length > lettersMax)
                {
                    throw new UsageException(
                        $"The {what} is too large: the limit is {lettersMax} bytes.", ExitCode.Refused);
                }
            }

            return parse(Encoding.UTF8.GetBytes(text.ToString()));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"The {what} cannot be read: {failure.Message}");
        }
        catch (DecoderFallbackException invalid)
        {
            throw new UsageException($"The {what} cannot be read: {invalid.Message}. {EncodingRemedy}");
        }
        catch (FormatException failure)
        {
            throw new UsageException(failure.Message);
        }
    }
}
