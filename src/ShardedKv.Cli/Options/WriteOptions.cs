using System.CommandLine;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Options;

/// <summary>What only writes take.</summary>
internal sealed class WriteOptions
{
    private readonly Option<string?> _key = new("--idempotency-key")
    {
        Description = "Idempotency key for this write. Repeating the command with the same key within an hour does not "
            + "write again, and prints the first result. Random by default.",
        HelpName = "text",
    };

    public void AddTo(Command command) => command.Options.Add(_key);

    /// <returns>Null when none is given.</returns>
    /// <exception cref="UsageException">It cannot be a header.</exception>
    public string? Key(ParseResult arguments) =>
        arguments.GetValue(_key) is { } text ? SharedOptions.IdempotencyKey("--idempotency-key", text) : null;
}
