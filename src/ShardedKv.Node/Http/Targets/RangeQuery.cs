using ShardedKv.Core.Http;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The query of what many keys are asked for: each parameter stands there once at most, a key in one of its two spellings.</summary>
internal static class RangeQuery
{
    /// <summary>Takes a parameter into the query.</summary>
    /// <returns>Null: it is one of this query's, and its value is right.</returns>
    public delegate Problem? Adder<TQuery>(ref TQuery query, RangeParameter parameter);

    /// <returns>What is wrong with the first parameter that cannot be taken. Null: all were.</returns>
    public static Problem? Read<TQuery>(ReadOnlySpan<char> text, ref TQuery query, Adder<TQuery> add)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var pairs = new QueryPairs(text);
        while (pairs.TryNext(out var name, out var value))
        {
            if (value is null)
            {
                return RequestProblems.MalformedPercentEncoding;
            }

            var given = name.ToString();
            var isKey = KeyParameter.Names(given, out var word);
            if (!seen.Add(word))
            {
                return RequestProblems.RepeatedParameter(word);
            }

            if (add(ref query, new RangeParameter(given, word, isKey, value)) is { } fault)
            {
                return fault;
            }
        }

        return null;
    }
}
