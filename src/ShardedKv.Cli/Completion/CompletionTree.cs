using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Completions;
using ShardedKv.Cli.Options;

namespace ShardedKv.Cli.Completion;

/// <summary>What there is to complete, read from the verbs themselves. The scripts carry it, so that a shell asks no program at each key press.</summary>
internal sealed record CompletionTree(ImmutableArray<CompletionVerbRow> Verbs)
{
    public static CompletionTree Of(RootCommand root)
    {
        var shared = root.Options.Where(option => option.Recursive || option.Name == "--help").ToArray();
        return new CompletionTree([.. RowsBelow(root, "", shared)]);
    }

    /// <summary>The verbs that directly follow "skv".</summary>
    public IEnumerable<CompletionVerbRow> First => Verbs.Where(verb => !verb.Name.Contains(' '));

    /// <summary>The quoted names of the nested verbs, such as 'user add'.</summary>
    public IEnumerable<string> Nested => Verbs.Except(First).Select(verb => $"'{verb.Name}'");

    private static IEnumerable<CompletionVerbRow> RowsBelow(Command outer, string prefix, Option[] shared) =>
        outer.Subcommands.Where(verb => !verb.Hidden).SelectMany(verb =>
            RowsBelow(verb, $"{prefix}{verb.Name} ", shared).Prepend(Row(verb, prefix, shared)));

    private static CompletionVerbRow Row(Command verb, string prefix, Option[] shared) => new(
        prefix + verb.Name,
        FirstSentence(VerbSummary.Of(verb)),
        [.. verb.Options.Concat(shared).Where(option => !option.Hidden).Distinct().Select(Row)],
        [
            .. verb.Subcommands.Select(inner => inner.Name),
            .. verb.Arguments.SelectMany(argument => Words(argument.GetCompletions(CompletionContext.Empty))),
        ],
        verb.Arguments.Any(argument => argument.Name.EndsWith("directory", StringComparison.Ordinal)));

    private static CompletionOptionRow Row(Option option) => new(
        [.. option.Aliases.Prepend(option.Name).Where(name => name != "-?").Distinct()],
        FirstSentence(option.Description),
        option.Arity.MinimumNumberOfValues > 0,
        [.. Words(option.GetCompletions(CompletionContext.Empty))],
        option.HelpName == "path");

    private static IEnumerable<string> Words(IEnumerable<CompletionItem> items) => items.Select(item => item.InsertText ?? item.Label);

    /// <summary>Without signs in which a shell finds a meaning between double quotes, or zsh in a description.</summary>
    private static string FirstSentence(string? text)
    {
        var line = text ?? "";
        var end = line.IndexOfAny(['.', ':', ';']);
        return string.Concat((end < 0 ? line : line[..end]).Where(sign => char.IsLetterOrDigit(sign) || sign is ' ' or ',' or '-' or '/' or '(' or ')' or '\''));
    }
}

/// <param name="Name">All its words, such as "user add".</param>
/// <param name="Words">Its nested verbs, or the values of its arguments where they are known.</param>
/// <param name="TakesPath">An argument is a directory.</param>
internal sealed record CompletionVerbRow(
    string Name, string Description, ImmutableArray<CompletionOptionRow> Options, ImmutableArray<string> Words, bool TakesPath);

/// <param name="Names">The long one first.</param>
/// <param name="Values">That it takes, where they are known.</param>
internal sealed record CompletionOptionRow(ImmutableArray<string> Names, string Description, bool TakesValue, ImmutableArray<string> Values, bool TakesPath);
