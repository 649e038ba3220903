using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>An index of a <see cref="KvCollection{T}"/>. Create a <see cref="KvIndex{T, TField}"/>.</summary>
public abstract class KvIndex<T>
{
    private readonly string _fieldKind;

    private protected KvIndex(string name, Type field, bool hasSeveral) => (Name, _fieldKind, HasSeveral) =
        (TextKeys.CheckedName(name, "an index"), FieldEncoding.KindOf(field), hasSeveral);

    /// <summary>The name under which the index is stored. Choose a new one when you change its function.</summary>
    public string Name { get; }

    /// <summary>Whether a put fails if another ID has the same field.</summary>
    public bool IsUnique { get; init; }

    /// <summary>
    /// Whether this program maintains the index only while the store has it, and never adds it. Deploy that before you
    /// add or drop an index, and no writer is refused.
    /// </summary>
    public bool IsOptional { get; init; }

    /// <summary>Whether one value can have several entries.</summary>
    internal bool HasSeveral { get; }

    /// <summary>Whether a field or a query of this process has had a <see cref="DateTime"/> in local time.</summary>
    internal bool HasMetLocalTime { get; private set; }

    internal string Kind =>
        field ??= $"{(IsUnique ? StoredIndex.UniqueKind : "")}{(HasSeveral ? "several " : "")}{_fieldKind}";

    /// <summary>All values whose field is not null, in its order.</summary>
    public KvQuery<T> All() => new(this, [], null);

    /// <param name="only">Leaves out the fields that do not match this query.</param>
    /// <returns>The different encoded fields; none if the value is not in this index.</returns>
    internal List<Key> FieldsOf(Key id, T value, KvQuery<T>? only = null)
    {
        var wanted = EncodedFieldsOf(value);
        if (only is not null)
        {
            wanted.RemoveAll(field => !only.Contains(field));
        }

        var fields = wanted.Select(field => field.Length <= FieldEncoding.BytesMax
            ? Key.Of(field)
            : throw new KvIndexException(
                Name,
                $"The field of '{TextKeys.Excerpt(id)}' takes {field.Length} bytes in the index '{Name}', which allows "
                + $"{FieldEncoding.BytesMax}."));
        return [.. HasSeveral ? fields.Distinct() : fields];
    }

    internal bool Has(T value, ReadOnlySpan<byte> field)
    {
        foreach (var own in EncodedFieldsOf(value))
        {
            if (field.SequenceEqual(own))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The order of several fields does not count, because a set can change it when it is read.</summary>
    internal bool Differ(T one, T other) => HasSeveral
        ? !EncodedFieldsOf(one).Select(Convert.ToHexString).ToHashSet()
            .SetEquals(EncodedFieldsOf(other).Select(Convert.ToHexString))
        : !EncodedFieldsOf(one).FirstOrDefault().AsSpan().SequenceEqual(EncodedFieldsOf(other).FirstOrDefault());

    private protected abstract List<byte[]> EncodedFieldsOf(T value);

    private protected byte[]? Encode(object? field)
    {
        if (FieldEncoding.HasLocalTime(field))
        {
            HasMetLocalTime = true;
        }

        try
        {
            return FieldEncoding.Encode(field);
        }
        catch (EncoderFallbackException invalid)
        {
            throw new EncoderFallbackException(
                $"The index '{Name}' cannot take a string that has half of a surrogate pair. Was it cut in the middle "
                + "of a character?",
                invalid);
        }
    }
}

/// <summary>An index on one field of the values, or on a tuple of fields.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <typeparam name="TField">
/// A string, a number, an enum, a bool, a Guid, a date, a time, or a tuple of these. Strings are compared by their
/// UTF-8 bytes.
/// </typeparam>
public class KvIndex<T, TField> : KvIndex<T>
{
    private readonly Func<T, IEnumerable<TField?>?> _fields;

    /// <param name="name">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="field">It must depend only on the value. A value for which it returns null is left out.</param>
    public KvIndex(string name, Func<T, TField?> field)
        : this(name, value => [field(value)], hasSeveral: false) => ArgumentNullException.ThrowIfNull(field);

    private protected KvIndex(string name, Func<T, IEnumerable<TField?>?> fields, bool hasSeveral)
        : base(name, typeof(TField), hasSeveral) => _fields = fields;

    /// <summary>The values with this field, in the order of their IDs.</summary>
    public KvQuery<T> Is(TField value) =>
        new(this, BoundOf(value), FieldEncoding.Behind(BoundOf(value))) { HasOneField = true };

    /// <summary>The values whose field lies between these two, or is one of them.</summary>
    public KvQuery<T> Between(TField first, TField last) => AtLeast(first).And(AtMost(last));

    /// <summary>The values with this field or a greater one.</summary>
    public KvQuery<T> AtLeast(TField first) => new(this, BoundOf(first), null);

    /// <summary>The values with this field or a smaller one.</summary>
    public KvQuery<T> AtMost(TField last) => new(this, [], FieldEncoding.Behind(BoundOf(last)));

    /// <summary>The values with a greater field than this.</summary>
    public KvQuery<T> GreaterThan(TField bound) => new(this, FieldEncoding.Behind(BoundOf(bound)), null);

    /// <summary>The values with a smaller field than this.</summary>
    public KvQuery<T> LessThan(TField bound) => new(this, [], BoundOf(bound));

    private protected override List<byte[]> EncodedFieldsOf(T value)
    {
        var encoded = new List<byte[]>(1);
        foreach (var field in _fields(value) ?? [])
        {
            if (Encode(field) is { } bytes)
            {
                encoded.Add(bytes);
            }
        }

        return encoded;
    }

    private byte[] BoundOf(TField value) => FieldEncoding.AsBound(Encode(value)
        ?? throw new ArgumentNullException(nameof(value), "An index leaves out the values whose field is null."));
}

/// <summary>An index that has a value under each of several fields, such as its tags.</summary>
/// <remarks>A query finds a value once, at the first of its fields that matches.</remarks>
/// <inheritdoc cref="KvIndex{T, TField}" path="/typeparam"/>
public sealed class KvMultiIndex<T, TField> : KvIndex<T, TField>
{
    /// <param name="name">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="fields">It must depend only on the value. Fields that are null are left out. A value can have 300
    /// entries in all of its indexes together.</param>
    public KvMultiIndex(string name, Func<T, IEnumerable<TField?>?> fields)
        : base(name, fields ?? throw new ArgumentNullException(nameof(fields)), hasSeveral: true)
    {
    }
}

/// <summary>The queries that only an index of strings has.</summary>
public static class KvTextQueries
{
    /// <summary>The values whose field begins with this text. An empty one matches every field.</summary>
    public static KvQuery<T> StartsWith<T>(this KvIndex<T, string> index, string prefix)
    {
        ArgumentNullException.ThrowIfNull(index);
        ArgumentNullException.ThrowIfNull(prefix);

        // The last byte marks the end of the text.
        var bound = FieldEncoding.AsBound(FieldEncoding.Encode(prefix)![..^1]);
        return new(index, bound, FieldEncoding.Behind(bound));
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
