namespace ShardedKv.Cli.Options;

/// <summary>The one line that stands for a verb in a list of verbs: the first sentence of its description.</summary>
internal static class VerbSummary
{
    /// <summary>With the column of names, a line then has 100 characters.</summary>
    public const int LengthMax = 70;

    /// <summary>A sentence that is too long loses its last clauses.</summary>
    public static string Of(Command verb)
    {
        var sentence = (verb.Description ?? "").Split(". ")[0].TrimEnd('.');
        while (sentence.Length >= LengthMax && sentence.Contains(", ", StringComparison.Ordinal))
        {
            sentence = sentence[..sentence.LastIndexOf(", ", StringComparison.Ordinal)];
        }

        return sentence + ".";
    }

    /// <summary>Call it before the help of <paramref name="shown"/> is printed.</summary>
    /// <remarks>The parser's help has no separate text for lists, so the descriptions are replaced.</remarks>
    public static void UseBelow(Command shown)
    {
        foreach (var verb in shown.Subcommands)
        {
            verb.Description = Of(verb);
        }
    }
}
