using System.CommandLine;
using System.CommandLine.Parsing;
using ShardedKv.Cli.Terminal;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Options;

/// <summary>Expands the paths of a command line, which a shell does not do in <c>--out=~/x</c> or in quotes.</summary>
internal static class PathOptions
{
    /// <summary>Has every option and argument that takes a path, of the command and all its verbs, expand it.</summary>
    public static void ExpandIn(Command command)
    {
        foreach (var option in command.Options.OfType<Option<string>>().Where(IsPath))
        {
            option.CustomParser = Parse;
        }

        foreach (var argument in command.Arguments.OfType<Argument<string>>().Where(IsPath))
        {
            argument.CustomParser = Parse;
        }

        foreach (var verb in command.Subcommands)
        {
            ExpandIn(verb);
        }
    }

    /// <summary>One for each path that is taken literally because it has data.</summary>
    public static IEnumerable<string> Warnings(ParseResult parsed) => parsed.CommandResult.Children
        .Where(result => IsPath((result as OptionResult)?.Option ?? (Symbol?)(result as ArgumentResult)?.Argument))
        .SelectMany(result => result.Tokens)
        .Select(token => GivenPath.Of(token.Value).Warning)
        .OfType<string>();

    /// <summary>Expands the path in an environment variable that stands for an option.</summary>
    /// <returns>Null if the variable is empty or not set.</returns>
    /// <exception cref="UsageException">The path cannot be expanded.</exception>
    public static string? FromEnvironment(string? variable) =>
        variable is null || Environment.GetEnvironmentVariable(variable) is not { Length: > 0 } text ? null
        : GivenPath.Of(text) is var given && given.Fault is null ? given.Path
        : throw new UsageException($"{variable}: {given.Fault}.");

    private static bool IsPath(Symbol? symbol) =>
        symbol is Option { HelpName: "path" } or Argument { Name: "file" or "data-directory" };

    private static string? Parse(ArgumentResult result)
    {
        var given = result.Tokens is [.., var token] ? GivenPath.Of(token.Value) : null;
        if (given?.Fault is { } fault)
        {
            result.AddError($"The path {fault}.");
        }

        return given?.Path;
    }
}
