using System.Collections.Immutable;
using System.Text;

namespace ShardedKv.Http.Routes;

/// <summary>One row of the route table, <see cref="Routes"/>: a method on a path.</summary>
/// <param name="Path">It has at most one parameter, whose name stands in braces.</param>
/// <param name="Id">The name in OpenAPI, after which generated clients name their method.</param>
internal sealed record HttpRoute(string Method, string Path, Resource Resource, string Id)
{
    public required RouteTag Tag { get; init; }

    public required RouteRule Rule { get; init; }

    public required string Summary { get; init; }

    public required string Description { get; init; }

    public ImmutableArray<Parameter> Parameters { get; init; } = [];

    /// <summary>The node accepts any query, because browsers, scrapers and probes add their own parameters.</summary>
    public bool IgnoresQuery { get; init; }

    /// <summary>Null if the request has no body.</summary>
    public Content? Body { get; init; }

    /// <summary>One for each status, without the problems that any request can get.</summary>
    /// <remarks>Only OpenAPI needs them, and building them all would delay the first request of each <c>skv</c>
    /// command.</remarks>
    public required Func<ImmutableArray<Response>> Responses { get; init; }

    public IEnumerable<string> QueryNames =>
        Parameters.Where(parameter => parameter.Place == Place.Query).Select(parameter => parameter.Name);

    /// <summary>An application that is only a client of the store cannot serve it.</summary>
    public bool NeedsNode => ReferenceEquals(Tag, RouteTags.Cluster);

    public bool TakesInQuery(ReadOnlySpan<char> name)
    {
        foreach (var parameter in Parameters)
        {
            if (parameter.Place == Place.Query && name.SequenceEqual(parameter.Name))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="argument">What the path has in place of the route's parameter.</param>
    public bool Matches(ReadOnlySpan<char> path, out ReadOnlySpan<char> argument)
    {
        argument = default;
        if (!TrySplit(out var before, out var after))
        {
            return path.SequenceEqual(Path);
        }

        if (!path.StartsWith(before) || !path[before.Length..].EndsWith(after))
        {
            return false;
        }

        argument = path[before.Length..^after.Length];
        return true;
    }

    /// <param name="argument">The value of the path's parameter, already escaped.</param>
    public string PathWith(string argument) => TrySplit(out var before, out var after)
        ? string.Concat(before, argument, after)
        : throw new InvalidOperationException($"The path {Path} has no parameter.");

    /// <summary>The path with a query.</summary>
    /// <param name="query">The values are already escaped. A parameter whose value is null is left out.</param>
    /// <exception cref="ArgumentException">The route does not take one of the parameters.</exception>
    public string TargetWith(params ReadOnlySpan<(string Name, string? Value)> query)
    {
        var target = new StringBuilder(Path, 96);
        foreach (var (name, value) in query)
        {
            if (value is null)
            {
                continue;
            }

            if (!TakesInQuery(name))
            {
                throw new ArgumentException($"{Method} {Path} does not take the parameter {name}.", nameof(query));
            }

            target.Append(target.Length == Path.Length ? '?' : '&').Append(name).Append('=').Append(value);
        }

        return target.ToString();
    }

    private bool TrySplit(out ReadOnlySpan<char> before, out ReadOnlySpan<char> after)
    {
        var open = Path.IndexOf('{', StringComparison.Ordinal);
        before = open < 0 ? default : Path.AsSpan(0, open);
        after = open < 0 ? default : Path.AsSpan(Path.IndexOf('}', open) + 1);
        return open >= 0;
    }
}

/// <summary>A section of the OpenAPI document.</summary>
internal sealed record RouteTag(string Name, string Description);
