namespace ShardedKv.Core.Keys;

/// <summary>Translates between the keys of a store that is scoped to a prefix and the keys of the whole
/// store.</summary>
internal readonly record struct KeyPrefix(Key Bytes)
{
    /// <summary>An empty key stays empty, so that it is rejected as usual.</summary>
    /// <exception cref="KeyBoundsException">The key is too long with the prefix.</exception>
    public Key Add(Key key) => key.Memory.IsEmpty ? key : Key.Of((byte[])[.. Bytes.Span, .. key.Span]);

    public Key? Add(Key? key) => key is { } present ? Add(present) : null;

    /// <summary>The range never contains the prefix itself, which would be an empty key in the scope.</summary>
    public KeyRange Add(KeyRange range) =>
        new(Add(range.From) ?? KeyRange.Only(Bytes).To, Add(range.To) ?? KeyRange.Prefix(Bytes).To);

    public Key Remove(Key key) => Key.Of(key.Memory[Bytes.Memory.Length..]);

    public Key? Remove(Key? key) => key is { } present ? Remove(present) : null;
}
