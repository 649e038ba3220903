using ShardedKv.Http.Json;

namespace ShardedKv.Node.OpenApi;

/// <summary>Describes a public type in OpenAPI, as attributes do for the contract's internal documents.</summary>
/// <remarks>The attributes would clutter the public types, whose comments are written for .NET programs.</remarks>
internal sealed class TypeNotes(Type type, string name, string description)
{
    private readonly Dictionary<string, FieldAttribute> _fields = [];

    public Type Type => type;

    public DocumentAttribute Document { get; } = new(name, description);

    /// <summary>The JSON of such a document; null if there is no example.</summary>
    public string? Example { get; init; }

    /// <summary>Null if the property is not described.</summary>
    public FieldAttribute? this[string property]
    {
        get => _fields.GetValueOrDefault(property);
        init => _fields.Add(property, value!);
    }
}
