using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Options;

/// <summary>A session over several runs: what was seen goes from one answer's token to the next request.</summary>
internal sealed class SessionOptions
{
    private readonly Option<string?> _token = new("--token")
    {
        Description = "Continue a session with the token that an earlier command printed with --show-token. "
            + "'get --read session' then returns nothing older than what that command saw.",
        HelpName = "token",
    };

    private readonly Option<bool> _show = new("--show-token")
    {
        Description = "Print the session token to standard error for the next command's --token. "
            + "The line is 'token: ...'.",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_token);
        command.Options.Add(_show);
    }

    /// <returns>As it was given, so that a newer program's token loses nothing; null when none is.</returns>
    /// <exception cref="UsageException">It is no token.</exception>
    public string? Read(ParseResult arguments) => arguments.GetValue(_token) switch
    {
        null => null,
        { } text when SessionToken.TryParse(text, out _) => text,

        // The text is not quoted, because it may be an API token.
        _ => throw new UsageException(
            "The value of --token is not a valid session token. Use one printed by --show-token. "
            + "An API token belongs in SKV_TOKEN or --token-file."),
    };

    public async Task ShowAsync(ParseResult arguments, KvAnswer answer)
    {
        if (arguments.GetValue(_show) && answer.SessionToken is { } token)
        {
            await Console.Error.WriteLineAsync("token: " + token).ConfigureAwait(false);
        }
    }
}
