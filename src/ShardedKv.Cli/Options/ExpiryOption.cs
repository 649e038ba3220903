using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Options;

/// <summary>How long a key is to stay, for the verbs that write its value.</summary>
internal sealed class ExpiryOption
{
    private readonly Option<string?> _after = new("--expires-after", "--ttl")
    {
        Description = "Delete the key after this time, such as 30s, 10m, 1h30m or 7d. "
            + "Without this option the key never expires, even if it had a TTL before.",
        HelpName = "time",
    };

    public void AddTo(Command command) => command.Options.Add(_after);

    /// <returns>Null: the key stays.</returns>
    /// <exception cref="UsageException">It is no such time.</exception>
    public TimeSpan? Read(ParseResult arguments) => arguments.GetValue(_after) is { } text
        ? Read(arguments.GetResult(_after)?.IdentifierToken?.Value ?? _after.Name, text)
        : null;

    /// <exception cref="UsageException">It is no such time.</exception>
    public static TimeSpan Read(string name, string text) => DurationOption.Read(text, ExpiryBounds.Max)
        ?? throw new UsageException(
            $"{name} takes a whole number with a unit, from 1ms to 36525d, such as 30s, 10m, 1h30m or 7d, not '{text}'.");
}
