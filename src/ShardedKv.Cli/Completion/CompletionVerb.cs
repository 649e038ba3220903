using System.CommandLine;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Completion;

/// <summary><c>skv completion bash|zsh|fish</c>: a script that completes verbs, options and their values.</summary>
internal static class CompletionVerb
{
    private static readonly Dictionary<string, Func<CompletionTree, string>> Shells = new(StringComparer.Ordinal)
    {
        ["bash"] = BashScript.Of,
        ["zsh"] = ZshScript.Of,
        ["fish"] = FishScript.Of,
    };

    public static Command Create(RootCommand root)
    {
        var shell = new Argument<string>("shell") { Description = "bash, zsh or fish." };
        shell.AcceptOnlyFromAmong([.. Shells.Keys]);
        var command = new Command(
            "completion",
            "Print a shell completion script. For bash, add 'source <(skv completion bash)' to ~/.bashrc. "
            + "For zsh, add 'source <(skv completion zsh)' to ~/.zshrc, after compinit. "
            + "For fish, run 'skv completion fish > ~/.config/fish/completions/skv.fish'.")
        {
            shell,
        };
        command.SetAction((arguments, _) => PrintAsync(Shells[arguments.GetValue(shell)!](CompletionTree.Of(root))));
        return command;
    }

    private static async Task<int> PrintAsync(string script)
    {
        await Output.TextAsync(script).ConfigureAwait(false);
        return (int)ExitCode.Ok;
    }
}
