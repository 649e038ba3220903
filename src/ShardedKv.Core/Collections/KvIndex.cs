using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>An index of a <see cref="KvCollection{T}"/>. Create a <see cref="KvIndex{T, TField}"/>.</summary>
public abstract class KvIndex<T>
{
    private readonly string _fieldKind;

    private protected KvIndex(string name, Type field) =>
        (Name, _fieldKind) = (TextKeys.CheckedName(name, "an index"), FieldEncoding.KindOf(field));

    /// <summary>The name under which the index is stored. Choose a new one when you change its function.</summary>
    public string Name { get; }

    /// <summary>Whether a put fails if another ID has the same field.</summary>
    public bool IsUnique { get; init; }

    /// <summary>
    /// Whether this program maintains the index only while the store has it, and never adds it. Deploy that before you
    /// add or drop an index, and no writer is refused.
    /// </summary>
    public bool IsOptional { get; init; }

    internal string Kind => IsUnique ? $"unique {_fieldKind}" : _fieldKind;

    /// <summary>All values whose field is not null, in its order.</summary>
    public KvQuery<T> All() => new(this, null, null);

    /// <returns>Null if the value is not in this index.</returns>
    internal Key? EntryOf(StoredIndex stored, Key id, T value) => FieldEncoding.Encode(FieldOf(value)) switch
    {
        null => null,
        { Length: > FieldEncoding.BytesMax } field => throw new KvIndexException(
            Name,
            $"The field of '{TextKeys.Excerpt(id)}' takes {field.Length} bytes in the index '{Name}', which allows "
            + $"{FieldEncoding.BytesMax}."),
        var field => Key.Of(
            (byte[])[.. FieldEncoding.OfIndexNumber(stored.Number), .. field, .. IsUnique ? default : id.Span]),
    };

    internal bool Differ(T one, T other) =>
        !FieldEncoding.Encode(FieldOf(one)).AsSpan().SequenceEqual(FieldEncoding.Encode(FieldOf(other)));

    private protected abstract object? FieldOf(T value);
}

/// <summary>An index on one field of the values, or on a tuple of fields.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <typeparam name="TField">
/// A string, a number, an enum, a bool, a Guid, a date, a time, or a tuple of these. Strings are compared by their
/// UTF-8 bytes.
/// </typeparam>
/// <param name="name">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
/// <param name="field">It must depend only on the value. A value for which it returns null is left out.</param>
public sealed class KvIndex<T, TField>(string name, Func<T, TField?> field) : KvIndex<T>(name, typeof(TField))
{
    private readonly Func<T, TField?> _field = field ?? throw new ArgumentNullException(nameof(field));

    /// <summary>The values with this field, in the order of their IDs.</summary>
    public KvQuery<T> Is(TField value) => Between(value, value);

    /// <summary>The values whose field lies between these two, or is one of them.</summary>
    public KvQuery<T> Between(TField first, TField last) => new(this, BoundOf(first), BoundOf(last));

    /// <summary>The values with this field or a greater one.</summary>
    public KvQuery<T> AtLeast(TField first) => new(this, BoundOf(first), null);

    /// <summary>The values with this field or a smaller one.</summary>
    public KvQuery<T> AtMost(TField last) => new(this, null, BoundOf(last));

    private protected override object? FieldOf(T value) => _field(value);

    /// <summary>No stored field is longer than the limit, so the bytes beyond it change no comparison.</summary>
    private static byte[] BoundOf(TField value) => FieldEncoding.Encode(value) is { } bytes
        ? bytes[..Math.Min(bytes.Length, FieldEncoding.BytesMax)]
        : throw new ArgumentNullException(nameof(value), "An index leaves out the values whose field is null.");
}

/// <summary>A part of an index, for a collection's <c>FindAsync</c>.</summary>
public sealed class KvQuery<T>
{
    private readonly byte[]? _first;
    private readonly byte[]? _last;

    internal KvQuery(KvIndex<T> index, byte[]? first, byte[]? last) => (Index, _first, _last) = (index, first, last);

    internal KvIndex<T> Index { get; }

    internal bool IsDescending { get; private init; }

    /// <summary>The same values, with the greatest field first.</summary>
    public KvQuery<T> Descending() => new(Index, _first, _last) { IsDescending = true };

    internal KeyRange RangeIn(CollectionKeys keys, StoredIndex stored)
    {
        var number = FieldEncoding.OfIndexNumber(stored.Number);
        var last = KeyRange.Prefix(keys.Entry([.. number, .. _last ?? []]));
        return last with { From = keys.Entry([.. number, .. _first ?? []]) };
    }
}

/// <summary>An index that the store has.</summary>
/// <param name="Name">The index's name.</param>
/// <param name="IsComplete">Whether it has been built, and can be used.</param>
public sealed record KvIndexStatus(string Name, bool IsComplete);

/// <summary>A value does not fit an index, an index is incomplete, or this program's definition differs from the stored
/// one.</summary>
public sealed class KvIndexException : KvException
{
    internal KvIndexException(string index, string message)
        : base(message) => Index = index;

    /// <summary>The name of the index.</summary>
    public string Index { get; }

    /// <summary>The ID that has the same field in a unique index, or null if the failure has another cause.</summary>
    public string? ConflictingId { get; internal init; }
}
