using System.CommandLine;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv help put</c>, as other programs have it: the same as <c>skv put --help</c>.</summary>
internal static class HelpVerb
{
    public static Command Create(RootCommand root)
    {
        var verb = new Argument<string?>("verb")
        {
            Description = "The verb to show help for. By default all verbs are listed.",
            Arity = ArgumentArity.ZeroOrOne,

            // Else all that complete it stand there, in a column as wide.
            HelpName = "verb",
        };
        verb.CompletionSources.Add([.. root.Subcommands.Select(command => command.Name)]);
        var command = new Command("help", "Show help for a verb.") { verb };
        command.SetAction((arguments, cancellation) => arguments.GetValue(verb) is not { } name ? ShowAsync([], cancellation)
            : root.Subcommands.Any(other => other.Name == name) ? ShowAsync([name], cancellation)
            : throw new UsageException($"There is no verb '{name}'. See 'skv --help'."));
        return command;

        Task<int> ShowAsync(string[] words, CancellationToken cancellation) => root.Parse([.. words, "--help"]).InvokeAsync(cancellationToken: cancellation);
    }
}
