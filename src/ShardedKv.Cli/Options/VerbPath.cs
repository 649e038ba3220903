using System.CommandLine;

namespace ShardedKv.Cli.Options;

/// <summary>Names verbs that can be nested.</summary>
internal static class VerbPath
{
    /// <returns>The words that call the verb, such as "skv user add".</returns>
    public static string Of(Command verb) =>
        verb is RootCommand ? "skv" : $"{Of(verb.Parents.OfType<Command>().First())} {verb.Name}";
}
