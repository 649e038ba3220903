using System.CommandLine;

namespace ShardedKv.Cli.Verbs;

/// <summary>Says what is wrong with a command line, and where help is; not the help itself, which would hide it.</summary>
internal static class UsageErrors
{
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
        ["snapshot"] = "backup",
        ["decommission"] = "drain",
    };

    public static async Task WriteAsync(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (command is RootCommand && parsed.Tokens.Count == 0)
        {
            await parsed.RootCommandResult.Command.Parse("--help").InvokeAsync().ConfigureAwait(false);
            return;
        }

        var lines = command is RootCommand && parsed.UnmatchedTokens is [var word, ..]
            ? [$"There is no verb '{word}'.{(Meant(command, word) is { } verb ? $" Did you mean {verb}?" : "")}"]
            : parsed.Errors.Select(error => error.Message).Distinct();
        foreach (var line in lines)
        {
            await Console.Error.WriteLineAsync("skv: " + line).ConfigureAwait(false);
        }

        await Console.Error.WriteLineAsync($"See 'skv {(command is RootCommand ? "" : command.Name + " ")}--help'.").ConfigureAwait(false);
    }

    /// <returns>Null when nothing is near.</returns>
    private static string? Meant(Command root, string word) => Synonyms.GetValueOrDefault(word)
        ?? root.Subcommands.Select(verb => verb.Name).Where(name => Distance(name, word) <= Math.Min(2, word.Length / 2)).MinBy(name => Distance(name, word));

    /// <summary>Letters to insert, delete or replace.</summary>
    private static int Distance(string left, string right)
    {
        var row = Enumerable.Range(0, right.Length + 1).ToArray();
        for (var i = 1; i <= left.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                (diagonal, row[j]) = (row[j], Math.Min(Math.Min(row[j], row[j - 1]) + 1, diagonal + (left[i - 1] == right[j - 1] ? 0 : 1)));
            }
        }

        return row[^1];
    }
}
