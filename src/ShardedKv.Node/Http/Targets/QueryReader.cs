using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>Reads a query by the parameters that its route declares, and stops at the first fault.</summary>
internal static class QueryReader
{
    /// <summary>One route stands for all methods of a key, and its endpoint says what a method does not take.</summary>
    private static readonly ImmutableArray<Parameter> KeyParameters =
    [
        .. KeyRoutes.All.Where(route => route.Resource == Resource.Kv).SelectMany(route => route.Parameters)
            .Where(parameter => parameter.Place == Place.Query).DistinctBy(parameter => parameter.Name),
    ];

    public static QueryKind KindOf(HttpRoute route) => route.Resource switch
    {
        Resource.Kv => QueryKind.Key,
        Resource.Scan or Resource.Watch or Resource.Inspection or Resource.Journal or Resource.Repair =>
            QueryKind.Listing,
        Resource.Change or Resource.Operations or Resource.Query => QueryKind.Controller,
        Resource.Export or Resource.RestorePoint => QueryKind.Backup,
        _ => QueryKind.Plain,
    };

    /// <param name="path">As the request has it.</param>
    /// <returns>Null if the query is valid.</returns>
    public static Problem? Read(
        HttpRoute route, ReadOnlySpan<char> path, ReadOnlySpan<char> text, out RequestQuery query)
    {
        query = default;
        var kind = KindOf(route);
        if (kind == QueryKind.Plain && HasUnknownName(route, text))
        {
            return RequestProblems.NotInQuery(route, path);
        }

        var declared = kind == QueryKind.Key ? KeyParameters : route.Parameters;
        var seen = 0L;
        for (var pairs = new QueryPairs(text); pairs.TryNext(out var name, out var value);)
        {
            if (value is null && kind != QueryKind.Backup)
            {
                return RequestProblems.MalformedPercentEncoding;
            }

            var word = kind == QueryKind.Listing ? Without64(name) : name;
            var bit = IndexOf(declared, word) is var first and >= 0 ? 1L << first : 0;
            if ((seen & bit) != 0 && kind != QueryKind.Backup)
            {
                return RequestProblems.RepeatedParameter(word.ToString());
            }

            seen |= bit;
            var fault = IndexOf(declared, name) is var index and >= 0
                ? ParameterValues.Add(ref query, route, declared[index], value ?? [])
                : Unknown(route, path, word.ToString());
            if (fault is not null)
            {
                return fault;
            }
        }

        return query.IsTrue(QueryNames.AsIs) && query[QueryNames.Cut] is not null
            ? new Problem(ProblemTypes.Malformed, "Give only one of the parameters cut and as-is.")
            : null;
    }

    /// <summary>The two spellings of a key are the same parameter.</summary>
    private static ReadOnlySpan<char> Without64(ReadOnlySpan<char> name) =>
        name is QueryNames.Key64 or QueryNames.Prefix64 or QueryNames.From64 or QueryNames.To64 or QueryNames.After64
            ? name[..^2]
            : name;

    private static int IndexOf(ImmutableArray<Parameter> declared, ReadOnlySpan<char> name)
    {
        for (var index = 0; index < declared.Length; index++)
        {
            if (declared[index].Place == Place.Query && name.SequenceEqual(declared[index].Name))
            {
                return index;
            }
        }

        return -1;
    }

    private static bool HasUnknownName(HttpRoute route, ReadOnlySpan<char> text)
    {
        for (var pairs = new QueryPairs(text); pairs.TryNext(out var name, out _);)
        {
            if (!route.TakesInQuery(name))
            {
                return true;
            }
        }

        return false;
    }

    private static Problem Unknown(HttpRoute route, ReadOnlySpan<char> path, string name) => route.Resource switch
    {
        Resource.Kv => RequestProblems.UnknownParameter(name),
        Resource.Scan => RequestProblems.UnknownScanParameter(name),
        Resource.Watch => RequestProblems.UnknownWatchParameter(name),
        _ when KindOf(route) == QueryKind.Controller =>
            ControllerProblems.UnknownParameter(route.Path.Split('/')[3], name, QuotedText.Listed(route.QueryNames)),
        _ => RequestProblems.NotInQuery(route, path),
    };
}

/// <summary>Groups of routes that differ in when their query is read, and in which of several faults they report.
/// Released nodes answer in these ways, so the differences must stay.</summary>
internal enum QueryKind
{
    /// <summary>An unknown name is reported before any other fault.</summary>
    Plain,

    /// <summary>The query may have the parameters of any method of a key.</summary>
    Key,

    /// <summary>The query is read after the caller is admitted. A key in it has two spellings.</summary>
    Listing,

    /// <summary>The timeout applies only to the wait for the controller.</summary>
    Controller,

    /// <summary>A flag may be repeated, and a value with a bad percent sign is reported as an invalid value.</summary>
    Backup,
}
