namespace ShardedKv;

/// <summary>A part of a collection's values or of a query's results.</summary>
public sealed class KvPage<T>
{
    internal KvPage(IReadOnlyList<KvEntry<T>> entries, string? next) => (Entries, Next) = (entries, next);

    /// <summary>The values, with their IDs as keys. Only the last page has fewer than were asked for.</summary>
    public IReadOnlyList<KvEntry<T>> Entries { get; }

    /// <summary>
    /// The cursor with which the next page is read, or null if this is the last one. It can stand in a URL, works in
    /// every process, and does not expire. It is not encrypted, and contains the last value's ID or field.
    /// </summary>
    public string? Next { get; }
}
