using System.CommandLine;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Options;

/// <summary>Says what is wrong with a command line, and where help is; not the help itself, which would hide it.</summary>
internal static class UsageErrors
{
    /// <summary>The most errors that are shown. The parser reports one for each surplus word.</summary>
    private const int ErrorsMax = 10;

    /// <summary>What other stores call it.</summary>
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["set"] = "put",
        ["write"] = "put",
        ["read"] = "get",
        ["del"] = "delete",
        ["rm"] = "delete",
        ["remove"] = "delete",
        ["unset"] = "delete",
        ["incr"] = "increment",
        ["incrby"] = "increment",
        ["add"] = "increment",
        ["list"] = "keys",
        ["ls"] = "keys",
        ["count"] = "scan",
        ["subscribe"] = "watch",
        ["follow"] = "watch",
        ["tail"] = "watch",
        ["members"] = "nodes",
        ["member"] = "nodes",
        ["start"] = "up",
        ["server"] = "node",
        ["dump"] = "export",
        ["load"] = "import",
        ["snapshot"] = "backup",
        ["decommission"] = "drain",
        ["undrain"] = "cancel",
        ["abort"] = "cancel",
    };

    public static async Task WriteAsync(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (command is RootCommand && parsed.Tokens.Count == 0)
        {
            VerbSummary.UseBelow(command);
            await parsed.RootCommandResult.Command.Parse("--help").InvokeAsync().ConfigureAwait(false);
            return;
        }

        foreach (var line in Lines(parsed))
        {
            await ErrorOutput.LineAsync(line).ConfigureAwait(false);
        }

        await Console.Error.WriteLineAsync($"See '{VerbPath.Of(command)} --help'.").ConfigureAwait(false);
    }

    private static IEnumerable<string> Lines(ParseResult parsed)
    {
        var (command, root) = (parsed.CommandResult.Command, parsed.RootCommandResult.Command);
        if (command is RootCommand && parsed.UnmatchedTokens is [var word, ..]
            && !word.StartsWith("--", StringComparison.Ordinal))
        {
            var meant = Synonyms.GetValueOrDefault(word)
                ?? Spelling.Nearest(root.Subcommands.Select(verb => verb.Name), word);
            return [$"There is no verb '{word}'.{(meant is null ? "" : $" Did you mean {meant}?")}"];
        }

        if (command is not RootCommand && command is { Subcommands.Count: > 0, Action: null }
            && OptionRules.Unknown(parsed) is null)
        {
            var verbs = string.Join(", ", command.Subcommands.Select(verb => verb.Name));
            return [$"'{VerbPath.Of(command)}' needs one of these verbs: {verbs}."];
        }

        // The parser would quote the surplus word, which is probably a password.
        if (command.Options.Any(own => own.Name == "--password-stdin") && parsed.UnmatchedTokens.Count > 0
            && OptionRules.Unknown(parsed) is null)
        {
            return ["There are too many arguments. skv asks for a password, or reads it with --password-stdin."];
        }

        return OptionRules.Unknown(parsed) is { } option
            ? OptionAdvice.For(option, command, root)
            : parsed.Errors.Select(error => error.Message.ReplaceLineEndings(" ").Replace('\t', ' '))
                .Distinct()
                .Take(ErrorsMax);
    }
}
