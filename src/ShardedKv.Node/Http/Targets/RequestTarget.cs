using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>
/// A request's target, read from the raw text of the request line: Kestrel's decoded path has lost which slash, dot
/// segment and percent sequence the client sent, and all of these are bytes of a key.
/// </summary>
/// <param name="Route">For a key it stands for all methods, which its endpoint tells apart.</param>
/// <param name="Key">The key's bytes; empty for the resources that have none.</param>
/// <param name="Query">Empty for a <see cref="QueryKind.Listing"/>, which needs <see cref="ReadQuery"/>.</param>
internal readonly record struct RequestTarget(HttpRoute Route, byte[] Key, RequestQuery Query = default)
{
    private static readonly string KvPath = KeyRoutes.List.Path;

    public Resource Resource => Route.Resource;

    /// <summary>How long the request may wait for admission and for keys. Null if the node's default applies.</summary>
    public TimeSpan? Timeout =>
        Query.Timeout is { } timeout && QueryReader.KindOf(Route) != QueryKind.Controller ? timeout : null;

    /// <summary>Set for <see cref="Resource.Export"/> and <see cref="Resource.Restore"/> alone.</summary>
    public ShardId Shard { get; init; }

    /// <summary>The operation's id or the console's file in the path; null on other routes.</summary>
    public string? Argument { get; init; }

    /// <summary>The query of a <see cref="QueryKind.Listing"/>, as it was sent.</summary>
    private string? UnreadQuery { get; init; }

    /// <returns>Null when the target is good.</returns>
    public static Problem? Parse(string raw, out RequestTarget target)
    {
        target = default;
        var text = OriginForm(raw);
        var question = text.IndexOf('?');
        var path = question < 0 ? text : text[..question];
        var queryText = question < 0 ? default : text[(question + 1)..];

        // Requests for one key are the most frequent by far, so they skip the search of the table.
        if (path.StartsWith(KvPath, StringComparison.Ordinal)
            && (path.Length == KvPath.Length ? NamesKey(queryText) : path[KvPath.Length] == '/'))
        {
            return ParseKv(path, queryText, out target);
        }

        if (Routes.Find(path, out var argument) is not { } route || Of(route, argument) is not { } found)
        {
            return RequestProblems.NoSuchResource;
        }

        if (route.IgnoresQuery || QueryReader.KindOf(route) == QueryKind.Listing)
        {
            target = route.IgnoresQuery ? found : found with { UnreadQuery = queryText.ToString() };
            return null;
        }

        var fault = QueryReader.Read(route, path, queryText, out var query);
        target = found with { Query = query };
        return fault;
    }

    /// <summary>Returns the query, and reads it first if <see cref="Parse"/> has left it for the endpoint.</summary>
    /// <returns>Null if the query is valid.</returns>
    public Problem? ReadQuery(out RequestQuery query)
    {
        query = Query;
        return UnreadQuery is null ? null : QueryReader.Read(Route, Route.Path, UnreadQuery, out query);
    }

    /// <param name="argument">What the path has in place of the route's parameter.</param>
    /// <returns>Null if the argument is not of the parameter's form.</returns>
    private static RequestTarget? Of(HttpRoute route, ReadOnlySpan<char> argument)
    {
        var target = new RequestTarget(route, []);
        return route.Parameters.FirstOrDefault(parameter => parameter.Place == Place.Path) switch
        {
            null => target,
            var declared when declared == Parameters.ShardInPath =>
                int.TryParse(argument, NumberStyles.None, CultureInfo.InvariantCulture, out var shard)
                    ? target with { Shard = new ShardId(shard) }
                    : null,
            var declared when declared == Parameters.IdInPath && !Guid.TryParseExact(argument, "n", out _) => null,
            _ => target with { Argument = argument.ToString() },
        };
    }

    /// <summary>Without a key in the path or the query, the request is a listing.</summary>
    private static bool NamesKey(ReadOnlySpan<char> queryText)
    {
        for (var pairs = new QueryPairs(queryText); pairs.TryNext(out var name, out _);)
        {
            if (name is QueryNames.Key64)
            {
                return true;
            }
        }

        return false;
    }

    private static Problem? ParseKv(ReadOnlySpan<char> path, ReadOnlySpan<char> queryText, out RequestTarget target)
    {
        target = default;
        var query = default(RequestQuery);
        if (!queryText.IsEmpty && QueryReader.Read(KeyRoutes.Get, path, queryText, out query) is { } fault)
        {
            return fault;
        }

        var keyText = path[Math.Min(path.Length, KvPath.Length + 1)..];
        if (query.Key is not null && !keyText.IsEmpty)
        {
            return RequestProblems.TwoKeys;
        }

        var key = query.Key;
        if (key is null && !PercentText.TryDecode(keyText, out key))
        {
            return RequestProblems.MalformedPercentEncoding;
        }

        target = new(KeyRoutes.Get, key, query);
        return key.Length == 0 ? RequestProblems.EmptyKey : null;
    }

    /// <summary>Takes scheme and authority off the absolute form (RFC 9112 §3.2.2), which every server has to accept.</summary>
    public static ReadOnlySpan<char> OriginForm(string raw)
    {
        if (raw.StartsWith('/'))
        {
            return raw;
        }

        var authority = raw.IndexOf("://", StringComparison.Ordinal);
        var path = authority < 0 ? -1 : raw.AsSpan(authority + 3).IndexOf('/');
        return path < 0 ? default : raw.AsSpan(authority + 3 + path);
    }
}
