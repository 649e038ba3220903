using System.CommandLine;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Options;

/// <summary><c>skv help put</c>, as other programs have it: the same as <c>skv put --help</c>.</summary>
internal static class HelpVerb
{
    public static Command Create(RootCommand root)
    {
        var verb = new Argument<string[]>("verb")
        {
            Description = "The verb to show help for. By default all verbs are listed.",
            Arity = ArgumentArity.ZeroOrMore,

            // Else all that complete it stand there, in a column as wide.
            HelpName = "verb",
        };
        verb.CompletionSources.Add([.. root.Subcommands.Select(command => command.Name)]);
        var command = new Command("help", "Show help for a verb.") { verb };
        command.SetAction((arguments, cancellation) =>
        {
            var words = arguments.GetValue(verb) ?? [];
            var named = words.Aggregate(
                (Command?)root, (outer, word) => outer?.Subcommands.FirstOrDefault(inner => inner.Name == word));
            VerbSummary.UseBelow(
                named ?? throw new UsageException($"There is no verb '{string.Join(' ', words)}'. See 'skv --help'."));
            return root.Parse([.. words, "--help"]).InvokeAsync(cancellationToken: cancellation);
        });
        return command;
    }
}
