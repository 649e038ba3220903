using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace ShardedKv.Cli.Options;

/// <summary>Tells options from data where the parser does not: it takes every word that it does not know for a key or
/// a value.</summary>
internal static partial class OptionRules
{
    /// <summary>A text is a text: an argument that begins with @ is no file to read more arguments from.</summary>
    private static readonly ParserConfiguration Literal = new() { ResponseFileTokenReplacer = null };

    private static readonly ParserConfiguration Unbundled = new()
    {
        ResponseFileTokenReplacer = null,
        EnablePosixBundling = false,
    };

    /// <summary>Parses a command line, and takes back data that the parser mistakes for part of an option.</summary>
    public static ParseResult Parse(RootCommand root, string[] args)
    {
        var parsed = root.Parse(args, Literal);

        // The parser reads "-hello" as -h and "ello": it would print the help, store nothing, and exit with 0.
        return parsed.Action is HelpAction ? root.Parse(args, Unbundled) : WithoutValuesOfSwitches(parsed, root, args);
    }

    /// <summary>The first word before <c>--</c> that has the form of a long option, and is neither an option of the
    /// verb nor an option's value.</summary>
    /// <returns>Its name, without a value after "="; null if there is none.</returns>
    public static string? Unknown(ParseResult parsed) =>
        Data(parsed).FirstOrDefault(word => LongOption().IsMatch(word))?.Split('=')[0];

    /// <summary>The first word before <c>--</c>, such as <c>-t</c>, that looks like a short option but is taken as
    /// data. Scripts rely on that, so it only deserves a warning.</summary>
    /// <returns>Null if there is none.</returns>
    public static string? Doubtful(ParseResult parsed) =>
        parsed.Tokens.Any(token => token is { Type: TokenType.Option, Value: "--key64" })
            ? null
            : Data(parsed).FirstOrDefault(word => ShortOption().IsMatch(word));

    /// <summary>In <c>cas flag --if-absent true</c> the parser gives "true" to the switch. Here it is the value,
    /// because the verb has none otherwise.</summary>
    private static ParseResult WithoutValuesOfSwitches(ParseResult parsed, RootCommand root, string[] args)
    {
        var verb = parsed.CommandResult;
        var lacksData = verb.Command.Arguments.Any(argument =>
            argument.Arity.MaximumNumberOfValues == 1 && verb.GetResult(argument) is not { Tokens.Count: > 0 });
        var greedy = verb.Children.OfType<OptionResult>()
            .Where(result => result is { Option: Option<bool>, Tokens: [_] })
            .Select(result => result.IdentifierToken?.Value)
            .ToHashSet();
        if (!lacksData || greedy.Count == 0)
        {
            return parsed;
        }

        var options = args.TakeWhile(word => word != "--")
            .Select(word => greedy.Contains(word) ? word + "=true" : word);
        var again = root.Parse([.. options, .. args.SkipWhile(word => word != "--")], Literal);
        return again.Errors.Count == 0 ? again : parsed;
    }

    private static IEnumerable<string> Data(ParseResult parsed)
    {
        var values = parsed.CommandResult.Children.OfType<OptionResult>()
            .SelectMany(option => option.Tokens)
            .ToHashSet<Token>(ReferenceEqualityComparer.Instance);
        return parsed.Tokens
            .TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Where(token => token.Type == TokenType.Argument && !values.Contains(token))
            .Select(token => token.Value);
    }

    /// <summary>Texts such as "-----BEGIN CERTIFICATE-----", "---" and "-- a comment" do not match.</summary>
    [GeneratedRegex(@"^--[^\s-]|^-{3,}[^\s-]\S*$")]
    private static partial Regex LongOption();

    [GeneratedRegex(@"^-[A-Za-z][A-Za-z-]*(=|$)")]
    private static partial Regex ShortOption();
}
