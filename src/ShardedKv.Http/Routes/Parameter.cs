using System.Collections.Immutable;

namespace ShardedKv.Http.Routes;

/// <summary>A parameter of a request, or a header of a response.</summary>
internal sealed record Parameter(Place Place, string Name, ValueForm Form, string Description)
{
    public bool IsRequired { get; init; } = Place == Place.Path;

    /// <summary>A string or a number; null if there is none.</summary>
    public object? Example { get; init; }
}

internal enum Place
{
    Path,
    Query,
    Header,
}

/// <summary>The values that a parameter or a JSON member can have. A property that is null does not apply.</summary>
/// <param name="Type">The type in JSON Schema.</param>
internal sealed record ValueForm(string Type)
{
    /// <summary>OpenAPI describes a form with a name once, and refers to it.</summary>
    public string? Name { get; init; }

    public string? Description { get; init; }

    public string? Format { get; init; }

    public string? Pattern { get; init; }

    public long? Minimum { get; init; }

    public long? Maximum { get; init; }

    public int? LengthMin { get; init; }

    public int? LengthMax { get; init; }

    /// <summary>The only valid values. Empty if there is no such list.</summary>
    public ImmutableArray<string> Words { get; init; } = [];

    /// <summary>A string or a number.</summary>
    public object? Default { get; init; }

    public string? Example { get; init; }

    /// <summary>Another form that is valid too.</summary>
    public ValueForm? Or { get; init; }
}
