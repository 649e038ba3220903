using System.Text;

namespace ShardedKv.Cli.Completion;

/// <summary>For bash 3.2 and later, without the bash-completion package.</summary>
internal static class BashScript
{
    public static string Of(CompletionTree tree)
    {
        var first = string.Join(' ', tree.First.Select(verb => verb.Name));
        var withPaths = string.Join('|', tree.Verbs.Where(verb => verb.TakesPath).Select(verb => $"*:'{verb.Name}'"));
        var text = new StringBuilder();
        text.Append($$"""
            # Completes skv's command lines; made by 'skv completion bash'.
            _skv() {
              local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} verb=${COMP_WORDS[1]} words= options=
              COMPREPLY=()
              if [ "$COMP_CWORD" -eq 1 ]; then
                COMPREPLY=($(compgen -W "{{first}} --help --version" -- "$word"))
                return
              fi
              local at
              for ((at = 2; at < COMP_CWORD; at++)); do
                case "$verb ${COMP_WORDS[at]}" in
                  {{string.Join('|', tree.Nested)}}) verb="$verb ${COMP_WORDS[at]}" ;;
                  *) break ;;
                esac
              done
              case "$verb $before" in

            """);
        foreach (var verb in tree.Verbs)
        {
            foreach (var option in verb.Options.Where(option => option.TakesValue))
            {
                var reply = option.TakesPath ? "COMPREPLY=($(compgen -f -- \"$word\"))"
                    : option.Values.IsEmpty ? ":"
                    : $"COMPREPLY=($(compgen -W \"{string.Join(' ', option.Values)}\" -- \"$word\"))";
                text.Append($"    {string.Join('|', option.Names.Select(name => $"\"{verb.Name} {name}\""))}) {reply}; return ;;\n");
            }
        }

        text.Append("  esac\n  case \"$verb\" in\n");
        foreach (var verb in tree.Verbs)
        {
            var options = string.Join(' ', verb.Options.SelectMany(option => option.Names));
            text.Append($"    '{verb.Name}') words=\"{string.Join(' ', verb.Words)}\" options=\"{options}\" ;;\n");
        }

        text.Append($$"""
              esac
              case "$word:$verb" in
                -*) COMPREPLY=($(compgen -W "$options" -- "$word")) ;;
                {{withPaths}}) COMPREPLY=($(compgen -d -- "$word")) ;;
                *) COMPREPLY=($(compgen -W "$words" -- "$word")) ;;
              esac
            }
            complete -o filenames -F _skv skv

            """);
        return text.ToString();
    }
}
