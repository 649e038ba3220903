using System.Text;

namespace ShardedKv.Cli.Completion;

/// <summary>For zsh with compinit loaded.</summary>
internal static class ZshScript
{
    public static string Of(CompletionTree tree)
    {
        var text = new StringBuilder();
        text.Append("#compdef skv\n# Completes skv's command lines; made by 'skv completion zsh'.\n_skv() {\n  local -a verbs\n  verbs=(\n");
        foreach (var verb in tree.First)
        {
            text.Append($"    \"{verb.Name}:{verb.Description}\"\n");
        }

        text.Append("  )\n  if (( CURRENT == 2 )); then\n    _describe verb verbs\n    return\n  fi\n");
        text.Append($"""
              local verb=$words[2]
              shift words; (( CURRENT-- ))
              while (( CURRENT > 2 )); do
                case "$verb $words[2]" in
                  {string.Join('|', tree.Nested)}) verb="$verb $words[2]"; shift words; (( CURRENT-- )) ;;
                  *) break ;;
                esac
              done
              case $verb in

            """);
        foreach (var verb in tree.Verbs)
        {
            var specs = verb.Options.SelectMany(Specs).Concat(Arguments(verb));
            text.Append($"    '{verb.Name}') _arguments -s {string.Join(" \\\n      ", specs)} ;;\n");
        }

        return text.Append("  esac\n}\ncompdef _skv skv\n").ToString();
    }

    private static IEnumerable<string> Specs(CompletionOptionRow option)
    {
        var value = !option.TakesValue ? "" : option.TakesPath ? ":path:_files" : option.Values.IsEmpty ? ":value: " : $":value:({string.Join(' ', option.Values)})";
        return option.Names.Select(name => $"\"*{name}[{option.Description}]{value}\"");
    }

    private static IEnumerable<string> Arguments(CompletionVerbRow verb) =>
        verb.TakesPath ? ["'*:directory:_files -/'"]
        : verb.Words.IsEmpty ? ["'*: :'"]
        : [$"'*:word:({string.Join(' ', verb.Words)})'"];
}
