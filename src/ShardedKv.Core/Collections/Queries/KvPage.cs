namespace ShardedKv;

/// <summary>A part of a collection's values or of a query's results.</summary>
public sealed class KvPage<T>
{
    internal KvPage(IReadOnlyList<KvEntry<T>> entries, string? next, long? total = null) =>
        (Entries, Next, Total) = (entries, next, total);

    /// <summary>The values, with their IDs as keys. Only the last page has fewer than were asked for.</summary>
    public IReadOnlyList<KvEntry<T>> Entries { get; }

    /// <summary>
    /// The cursor with which the next page is read, or null if this is the last one. It can stand in a URL, works in
    /// every process, and does not expire. It is not encrypted, and contains the last value's ID or field.
    /// </summary>
    public string? Next { get; }

    /// <summary>The number of all values that match the query, on whatever page. It is null unless
    /// <see cref="KvPaging.WithTotal"/> was set.</summary>
    public long? Total { get; }
}

/// <summary>Says which page of a query's results is wanted.</summary>
public sealed record KvPaging
{
    private const int SizeMax = 10_000;

    /// <param name="size">The number of values in a page, from 1 to 10,000.</param>
    public KvPaging(int size) => Size = size is >= 1 and <= SizeMax
        ? size
        : throw new ArgumentOutOfRangeException(nameof(size), size, $"A page must have 1 to {SizeMax} values.");

    /// <summary>The number of values in a page.</summary>
    public int Size { get; }

    /// <summary>The previous page's <see cref="KvPage{T}.Next"/>. Null or empty begins at the first value.</summary>
    public string? After { get; init; }

    /// <summary>The number of values to skip. Such pages shift when values are added or deleted before them.</summary>
    public int Offset
    {
        get;
        init => field = value >= 0
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "An offset cannot be negative.");
    }

    /// <summary>Whether the page is to have its <see cref="KvPage{T}.Total"/>.</summary>
    public bool WithTotal { get; init; }

    /// <summary>A page by its number, with the total.</summary>
    /// <param name="number">The first page has the number 1. A page beyond the last is empty.</param>
    /// <inheritdoc cref="KvPaging(int)"/>
    public static KvPaging Page(int number, int size) => new(size)
    {
        Offset = number >= 1
            ? (int)Math.Min((number - 1L) * size, int.MaxValue)
            : throw new ArgumentOutOfRangeException(nameof(number), number, "The first page has the number 1."),
        WithTotal = true,
    };
}
