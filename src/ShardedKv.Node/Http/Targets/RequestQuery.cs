using ShardedKv.Core.Keys;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The values in a request's query, as <see cref="QueryReader"/> has checked them. A value is null if the
/// query does not give it.</summary>
/// <remarks>The parameters of a request for one key are properties, so that it allocates nothing to hold them. All
/// others are looked up by their <see cref="QueryNames"/>.</remarks>
internal readonly record struct RequestQuery
{
    /// <summary>The bytes of <c>key64</c> in a request for one key.</summary>
    public byte[]? Key { get; init; }

    /// <summary>The endpoint checks it, because the valid names depend on the method.</summary>
    public string? Op { get; init; }

    public byte[]? IfValue { get; init; }

    public TimeSpan? Timeout { get; init; }

    /// <summary>The tier's name for a read of keys, which <see cref="ReadChoice"/> checks.</summary>
    public string? Read { get; init; }

    public TimeSpan? StalenessMax { get; init; }

    public ExpiryChoice? ExpiresAfter { get; init; }

    public long? Offset { get; init; }

    /// <summary>The other parameters. A key stands under its name without the 64.</summary>
    private Dictionary<string, object>? Others { get; init; }

    /// <summary>The keys that <c>key</c>, <c>prefix</c>, <c>from</c> and <c>to</c> all allow.</summary>
    public KeyRange Range => new KeyRange(KeyOf(QueryNames.From), KeyOf(QueryNames.To))
        .Intersect(KeyOf(QueryNames.Prefix) is { } prefix ? KeyRange.Prefix(prefix) : KeyRange.All)
        .Intersect(KeyOf(QueryNames.Key) is { } key ? KeyRange.Only(key) : KeyRange.All);

    public object? this[string name] => Others?.GetValueOrDefault(name);

    public string? TextOf(string name) => (string?)this[name];

    public long? NumberOf(string name) => (long?)this[name];

    public Key? KeyOf(string name) => (Key?)this[name];

    public bool IsTrue(string name) => TextOf(name) == "true";

    /// <summary>Only the reader calls this, because it changes the dictionary that copies of the query share.</summary>
    public RequestQuery With(string name, object value)
    {
        var others = Others ?? new(StringComparer.Ordinal);
        others[name] = value;
        return this with { Others = others };
    }
}

/// <param name="After">Null: never.</param>
internal readonly record struct ExpiryChoice(TimeSpan? After);
