using System.Collections.Immutable;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Routes;

/// <summary>What a route responds with one status.</summary>
/// <param name="Description">OpenAPI adds the descriptions of the problems to it.</param>
internal sealed record Response(int Status, string Description)
{
    /// <summary>An error response.</summary>
    /// <param name="problems">They all have the same status.</param>
    public Response(ImmutableArray<ProblemType> problems)
        : this(problems[0].Status, "")
    {
        Problems = problems;
        Contents = [new(typeof(ErrorDocument)) { MediaType = Problem.MediaType }];
    }

    public ImmutableArray<ProblemType> Problems { get; } = [];

    public ImmutableArray<Parameter> Headers { get; init; } = [];

    /// <summary>One for each media type that the body can have.</summary>
    public ImmutableArray<Content> Contents { get; init; } = [];
}

/// <summary>The body of a request or response.</summary>
/// <param name="Form">Null if the body is a <see cref="Document"/>.</param>
internal sealed record Content(string MediaType, ValueForm? Form)
{
    public static readonly Content Bytes = new("application/octet-stream", ValueForms.Bytes);

    public Content(Type document)
        : this("application/json", null) => Document = document;

    /// <summary>The type that the JSON serializes; null for other bodies.</summary>
    public Type? Document { get; }

    /// <summary>The most items of a document that is a list.</summary>
    public int? ItemsMax { get; init; }

    /// <summary>Only for a request's body.</summary>
    public string? Description { get; init; }

    /// <summary>The request's body can be empty.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The text of such a body.</summary>
    public string? Example { get; init; }

    /// <summary>In place of <see cref="Example"/>, if the body has several forms.</summary>
    public ImmutableArray<NamedExample> Examples { get; init; } = [];
}

internal sealed record NamedExample(string Name, string Summary, string Json);
