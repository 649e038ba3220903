using System.CommandLine;

namespace ShardedKv.Cli.Options;

/// <summary>Tells a user who gave an unknown option what to write instead.</summary>
internal static class OptionAdvice
{
    /// <summary>The most verbs that the advice names as having the option.</summary>
    private const int OtherVerbsMax = 3;

    /// <summary>What other programs call our options.</summary>
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["--expire"] = "--expires-after",
        ["--expires"] = "--expires-after",
        ["--expiry"] = "--expires-after",
        ["--endpoints"] = "--address",
        ["--host"] = "--address",
        ["--url"] = "--address",
        ["--key"] = "--cert-key",
        ["--password"] = "--password-stdin",
        ["--token"] = "--token-file",
        ["--reverse"] = "--descending",
        ["--keys-only"] = "--keys",
        ["--count-only"] = "--count",
    };

    /// <returns>The lines of the message.</returns>
    public static IEnumerable<string> For(string option, Command verb, Command root)
    {
        if (Has(verb, option))
        {
            yield return $"Put '{option}' after the verb '{verb.Name}'.";
            yield break;
        }

        var name = VerbPath.Of(verb);
        yield return $"'{name}' has no option '{option}'. {Instead(option, verb, root)}".TrimEnd();
        if (verb.Arguments.Count > 0)
        {
            yield return "If it is meant as an argument, put -- before it. "
                + "Everything after -- is treated as an argument.";
        }
    }

    private static bool Has(Command verb, string option) =>
        verb.Options.Any(own => own.Name == option || own.Aliases.Contains(option));

    private static string Instead(string option, Command verb, Command root)
    {
        if (verb.Arguments.FirstOrDefault(argument => "--" + argument.Name == option) is { } positional)
        {
            return $"Give the {positional.Name} as an argument, without '{option}'."
                + (option == "--key" ? " For a certificate's private key, use --cert-key." : "");
        }

        var own = verb.Options.Where(one => !one.Hidden).Select(one => one.Name).Append("--help").ToArray();
        if (option == "--stdin" && own.Contains("--file"))
        {
            return "Standard input is read when no other input is given.";
        }

        var meant = Synonyms.TryGetValue(option, out var synonym) && own.Contains(synonym)
            ? synonym
            : Spelling.Nearest(own, option);
        if (meant is not null)
        {
            return $"Did you mean {meant}?";
        }

        var others = root.Subcommands.Where(other => Has(other, option)).ToArray();
        return others.Length is > 0 and <= OtherVerbsMax
            ? $"It is an option of {string.Join(" and ", others.Select(other => $"'skv {other.Name}'"))}."
            : "";
    }
}
