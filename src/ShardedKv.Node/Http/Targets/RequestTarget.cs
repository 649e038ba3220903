using System.Globalization;
using System.Text;
using ShardedKv.Core.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>
/// A request's target, read from the raw text of the request line: Kestrel's decoded path has lost which slash, dot
/// segment and percent sequence the client sent, and all of these are bytes of a key.
/// </summary>
/// <param name="Route">For a key it stands for all methods, which its endpoint tells apart.</param>
/// <param name="Key">The key's bytes; empty for the resources that have none.</param>
/// <param name="Op">Absent when the query names none.</param>
/// <param name="IfValue">The value that the key is to have; absent when the query names none.</param>
/// <param name="Timeout">Absent when the node's default deadline applies.</param>
/// <param name="Read">The tier's name, unchecked; absent when the query names none.</param>
/// <param name="StalenessMax">Absent when the query names none.</param>
internal readonly record struct RequestTarget(
    HttpRoute Route,
    byte[] Key,
    string? Op = null,
    byte[]? IfValue = null,
    TimeSpan? Timeout = null,
    string? Read = null,
    TimeSpan? StalenessMax = null)
{
    private static readonly string KvPath = KeyRoutes.List.Path;

    public Resource Resource => Route.Resource;

    /// <summary>As in <see cref="KvQuery"/>.</summary>
    public ExpiryChoice? ExpiresAfter { get; init; }

    /// <summary>As in <see cref="KvQuery"/>.</summary>
    public long? Offset { get; init; }

    /// <summary>Set for <see cref="Resource.Export"/> and <see cref="Resource.Restore"/> alone.</summary>
    public ShardId Shard { get; init; }

    /// <summary>Set for the export of a cut alone.</summary>
    public CutPlace? Cut { get; init; }

    /// <summary>The export is to show what the node's own store has.</summary>
    public bool IsAsIs { get; init; }

    /// <summary>The restore point is to be a full copy.</summary>
    public bool IsFull { get; init; }

    /// <summary>Set for <see cref="Resource.Change"/>, <see cref="Resource.Operations"/> and <see cref="Resource.Query"/> alone.</summary>
    public ControllerTarget? Controller { get; init; }

    /// <summary>As it was sent. It is set only for the resources whose endpoints read it themselves.</summary>
    public string? Query { get; init; }

    /// <summary>Set for <see cref="Resource.Console"/> alone: a name in its folder. Null: what leads there.</summary>
    public string? File { get; init; }

    /// <returns>Null when the target is good.</returns>
    public static Problem? Parse(string raw, out RequestTarget target)
    {
        target = default;
        var text = OriginForm(raw);
        var question = text.IndexOf('?');
        var path = question < 0 ? text : text[..question];
        var query = question < 0 ? default : text[(question + 1)..];

        // Requests for one key are the most frequent by far, so they skip the search of the table.
        if (path.StartsWith(KvPath, StringComparison.Ordinal)
            && (path.Length == KvPath.Length ? KvQuery.NamesKey(query) : path[KvPath.Length] == '/'))
        {
            return ParseKv(path[Math.Min(path.Length, KvPath.Length + 1)..], query, out target);
        }

        if (Routes.Find(path, out var argument) is not { } route || Of(route, argument) is not { } found)
        {
            return RequestProblems.NoSuchResource;
        }

        target = found;
        if (route.Resource is Resource.Scan or Resource.Watch or Resource.Inspection or Resource.Journal)
        {
            target = found with { Query = query.ToString() };
            return null;
        }

        if (found.Controller is { } controller)
        {
            var fault = controller.ReadQuery(query, out controller);
            target = found with { Controller = controller };
            return fault;
        }

        return route.IgnoresQuery ? null : ParseQuery(path, query, ref target);
    }

    /// <param name="argument">What the path has in place of the route's parameter.</param>
    /// <returns>Null if the argument is not of the parameter's form.</returns>
    private static RequestTarget? Of(HttpRoute route, ReadOnlySpan<char> argument)
    {
        var target = new RequestTarget(route, []);
        return route.Resource switch
        {
            Resource.Export or Resource.Restore =>
                int.TryParse(argument, NumberStyles.None, CultureInfo.InvariantCulture, out var shard)
                    ? target with { Shard = new ShardId(shard) }
                    : null,
            Resource.Change or Resource.Operations or Resource.Query =>
                ControllerTarget.Of(route, argument) is { } controller ? target with { Controller = controller } : null,
            Resource.Console when ReferenceEquals(route, NodeRoutes.ConsoleFile) =>
                target with { File = argument.ToString() },
            _ => target,
        };
    }

    private static Problem? ParseQuery(ReadOnlySpan<char> path, ReadOnlySpan<char> text, ref RequestTarget target)
    {
        var pairs = new QueryPairs(text);
        while (pairs.TryNext(out var name, out var value))
        {
            if (!target.Route.TakesInQuery(name))
            {
                return RequestProblems.NotInQuery(target.Route, path);
            }

            if (name is QueryNames.Cut)
            {
                if (target.Cut is not null || CutPlace.Parse(Encoding.UTF8.GetString(value ?? [])) is not { } cut)
                {
                    return new Problem(
                        ProblemTypes.Malformed, "The parameter cut must be given once, as POST /v1/cuts returned it.");
                }

                target = target with { Cut = cut };
            }
            else if (name is QueryNames.AsIs)
            {
                if (Encoding.UTF8.GetString(value ?? []) is not (("true" or "false") and var given))
                {
                    return new Problem(ProblemTypes.UnknownAsIs, "The parameter as-is must be true or false.");
                }

                target = target with { IsAsIs = given == "true" };
            }
            else if (name is QueryNames.Full)
            {
                if (Encoding.UTF8.GetString(value ?? []) is not (("true" or "false") and var given))
                {
                    return new Problem(ProblemTypes.UnknownFull, "The parameter full must be true or false.");
                }

                target = target with { IsFull = given == "true" };
            }
        }

        if (target.Resource is Resource.Export or Resource.RestorePoint)
        {
            return target is { IsAsIs: true, Cut: not null }
                ? new Problem(ProblemTypes.Malformed, "Give only one of the parameters cut and as-is.")
                : null;
        }

        var fault = KvQuery.Parse(text, out var query);
        target = target with { Timeout = query.Timeout, Read = query.Read, StalenessMax = query.StalenessMax };
        return fault;
    }

    private static Problem? ParseKv(ReadOnlySpan<char> keyText, ReadOnlySpan<char> queryText, out RequestTarget target)
    {
        target = default;
        var query = default(KvQuery);
        if (!queryText.IsEmpty && KvQuery.Parse(queryText, out query) is { } fault)
        {
            return fault;
        }

        if (query.Key is not null && !keyText.IsEmpty)
        {
            return RequestProblems.TwoKeys;
        }

        var key = query.Key;
        if (key is null && !PercentText.TryDecode(keyText, out key))
        {
            return RequestProblems.MalformedPercentEncoding;
        }

        target = new(KeyRoutes.Get, key, query.Op, query.IfValue, query.Timeout, query.Read, query.StalenessMax)
        {
            ExpiresAfter = query.ExpiresAfter,
            Offset = query.Offset,
        };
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
