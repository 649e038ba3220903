using System.Text;

namespace ShardedKv.Cli.Completion;

/// <summary>For fish 3 and later.</summary>
internal static class FishScript
{
    public static string Of(CompletionTree tree)
    {
        var text = new StringBuilder("# Completes skv's command lines; made by 'skv completion fish'.\ncomplete -c skv -f\n");
        text.Append($"""
            function __skv_verb_is
              set -l words (commandline -opc)
              set -l verb "$words[2]"
              for word in $words[3..-1]
                contains -- "$verb $word" {string.Join(' ', tree.Nested)}; or break
                set verb "$verb $word"
              end
              test "$verb" = "$argv"
            end

            """);
        foreach (var verb in tree.First)
        {
            text.Append($"complete -c skv -n __fish_use_subcommand -a {verb.Name} -d \"{verb.Description}\"\n");
        }

        foreach (var verb in tree.Verbs)
        {
            var seen = $"complete -c skv -n '__skv_verb_is {verb.Name}'";
            foreach (var option in verb.Options)
            {
                var names = option.Names.Select(name => name.StartsWith("--", StringComparison.Ordinal) ? $"-l {name[2..]}" : $"-s {name[1..]}");
                var value = !option.TakesValue ? "" : option.TakesPath ? " -r -F" : option.Values.IsEmpty ? " -x" : $" -x -a '{string.Join(' ', option.Values)}'";
                text.Append($"{seen} {string.Join(' ', names)} -d \"{option.Description}\"{value}\n");
            }

            if (verb.TakesPath)
            {
                text.Append($"{seen} -F\n");
            }
            else if (!verb.Words.IsEmpty)
            {
                text.Append($"{seen} -a '{string.Join(' ', verb.Words)}'\n");
            }
        }

        return text.ToString();
    }
}
