using System.Reflection;
using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;
using ShardedKv.Core.Wire;

namespace ShardedKv;

/// <summary>An index of a <see cref="KvCollection{T}"/>. Create a <see cref="KvIndex{T, TField}"/>.</summary>
public abstract class KvIndex<T>
{
    private readonly Type _field;
    private readonly string _fieldKind;
    private readonly Delegate _function;
    private readonly bool _hasSeveral;

    private protected KvIndex(string name, Type field, Delegate function, bool hasSeveral) =>
        (Name, _field, _fieldKind, _function, _hasSeveral) =
        (TextKeys.CheckedName(name, "an index"), field, FieldEncoding.KindOf(field), function, hasSeveral);

    /// <summary>The name under which the index is stored. Choose a new one when you change its function.</summary>
    public string Name { get; }

    /// <summary>Whether a put fails if another ID has the same field. A field with a null in it never conflicts.
    /// </summary>
    public bool IsUnique { get; init; }

    /// <summary>
    /// Whether this program maintains the index only while the store has it, and never adds it. Deploy that before you
    /// add or drop an index, and no writer is refused.
    /// </summary>
    public bool IsOptional { get; init; }

    internal string Kind => Shape.Kind;

    internal IndexShape Shape => field ??= new(
        Name,
        $"{(IsUnique ? StoredIndex.UniqueKind : "")}{(_hasSeveral ? StoredIndex.SeveralKind : "")}{_fieldKind}",
        _hasSeveral,
        _hasSeveral || FieldEncoding.MayBeNull(_field),
        FieldEncoding.HasNullItems(_field));

    /// <summary>Names the compiled code that computes the fields. It changes with every change of the program.
    /// </summary>
    internal string Build => field ??= $"{Crc32C.Of(Encoding.UTF8.GetBytes(string.Join(' ', Code))):x8}";

    /// <summary>A function that was compiled at run time has no declaring type, and no token.</summary>
    private object?[] Code =>
    [
        _function.Method.Module.ModuleVersionId,
        _function.Method.DeclaringType is null ? null : _function.Method.MetadataToken,
        typeof(T).Module.ModuleVersionId,
        _field.Module.ModuleVersionId,
        Assembly.GetEntryAssembly()?.ManifestModule.ModuleVersionId,
    ];

    /// <summary>All values whose field is not null, in its order.</summary>
    public KvQuery<T> All() => new(Shape.Between([], null));

    /// <summary>The values whose field is null, in the order of their IDs. In a <see cref="KvMultiIndex{T, TField}"/>,
    /// these are the values without any field.</summary>
    public KvQuery<T> IsNull() => new(Shape.MayBeNull ? Shape.IsNull() : Shape.IsAnyOf([]));

    internal static IndexShape ShapeOf(KvIndex<T> index) =>
        (index ?? throw new ArgumentNullException(nameof(index))).Shape;

    /// <summary>The different encoded fields of a value.</summary>
    /// <param name="isToBeStored">False lets fields be too long for the index, and cuts them as bounds are cut.</param>
    internal IndexFields FieldsOf(StoredIndex stored, Key id, T value, bool isToBeStored = true)
    {
        List<Key> fields = new(1), nulls = [];
        foreach (var (bytes, hasNull) in EncodedFieldsOf(value))
        {
            (hasNull ? nulls : fields).Add(bytes.Length <= FieldEncoding.BytesMax || !isToBeStored
                ? Key.Of(bytes.AsMemory(0, Math.Min(bytes.Length, FieldEncoding.BytesMax + 1)))
                : throw new KvIndexException(
                    Name,
                    $"The field of '{TextKeys.Excerpt(id)}' takes {bytes.Length} bytes in the index '{Name}', which "
                    + $"allows {FieldEncoding.BytesMax}."));
        }

        return _hasSeveral ? new(stored, [.. fields.Distinct()], [.. nulls.Distinct()]) : new(stored, fields, nulls);
    }

    internal bool Has(T value, ReadOnlySpan<byte> field)
    {
        foreach (var own in EncodedFieldsOf(value))
        {
            if (field.SequenceEqual(own.Bytes))
            {
                return true;
            }
        }

        return false;
    }

    internal bool Meets(T value, FieldCondition condition) => EncodedFieldsOf(value).Exists(condition.IsMetBy);

    /// <summary>The order of several fields does not count, because a set can change it when it is read.</summary>
    internal bool Differ(T one, T other) => _hasSeveral
        ? !EncodedFieldsOf(one).Select(own => Convert.ToHexString(own.Bytes)).ToHashSet()
            .SetEquals(EncodedFieldsOf(other).Select(own => Convert.ToHexString(own.Bytes)))
        : !EncodedFieldsOf(one)[0].Bytes.AsSpan().SequenceEqual(EncodedFieldsOf(other)[0].Bytes);

    internal EncodedField Encode(object field)
    {
        try
        {
            return new(FieldEncoding.Encode(field), FieldEncoding.HasNull(field));
        }
        catch (EncoderFallbackException invalid)
        {
            throw new EncoderFallbackException(
                $"The index '{Name}' cannot take a string that has half of a surrogate pair. Was it cut in the middle "
                + "of a character?",
                invalid);
        }
        catch (NotSupportedException refusal)
        {
            throw new KvIndexException(Name, $"The index '{Name}' cannot take {refusal.Message}");
        }
    }

    /// <summary>A null that came by mistake must not find the values that have no field, such as no password.</summary>
    internal EncodedField BoundOf(object? value)
    {
        var (bytes, hasNull) = Encode(
            value ?? throw new ArgumentNullException(
                nameof(value), "Use IsNull to find the values whose field is null."));
        return new(FieldEncoding.AsBound(bytes), hasNull);
    }

    /// <returns>At least one field, which is <see cref="FieldEncoding.NoField"/> if there is no other.</returns>
    private protected abstract List<EncodedField> EncodedFieldsOf(T value);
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
    /// <param name="field">It must depend only on the value. Only <see cref="KvIndex{T}.IsNull"/> finds a value for
    /// which it returns null.</param>
    public KvIndex(string name, Func<T, TField?> field)
        : base(name, typeof(TField), field ?? throw new ArgumentNullException(nameof(field)), hasSeveral: false) =>
        _fields = value => [field(value)];

    private protected KvIndex(string name, Func<T, IEnumerable<TField?>?> fields, bool hasSeveral)
        : base(name, typeof(TField), fields, hasSeveral) => _fields = fields;

    /// <summary>The values with this field, in the order of their IDs.</summary>
    public KvQuery<T> Is(TField value) => new(Shape.Is(BoundOf(value)));

    /// <summary>The values with one of these fields, in the order of the index.</summary>
    /// <param name="values">Up to 10,000. A null among them matches as <see cref="KvIndex{T}.IsNull"/> does.</param>
    public KvQuery<T> IsAnyOf(params IEnumerable<TField?> values)
    {
        ArgumentNullException.ThrowIfNull(values);
        return new(Shape.IsAnyOf(values.Select(value => value is null ? EncodedField.None : BoundOf(value))));
    }

    /// <summary>The values whose field lies between these two, or is one of them.</summary>
    public KvQuery<T> Between(TField first, TField last) => AtLeast(first).And(AtMost(last));

    /// <summary>The values with this field or a greater one.</summary>
    public KvQuery<T> AtLeast(TField first) => Beyond(first, isUpperBound: false, isBehindIt: false);

    /// <summary>The values with this field or a smaller one.</summary>
    public KvQuery<T> AtMost(TField last) => Beyond(last, isUpperBound: true, isBehindIt: true);

    /// <summary>The values with a greater field than this.</summary>
    public KvQuery<T> GreaterThan(TField bound) => Beyond(bound, isUpperBound: false, isBehindIt: true);

    /// <summary>The values with a smaller field than this.</summary>
    public KvQuery<T> LessThan(TField bound) => Beyond(bound, isUpperBound: true, isBehindIt: false);

    private protected override List<EncodedField> EncodedFieldsOf(T value)
    {
        var encoded = new List<EncodedField>(1);
        foreach (var field in _fields(value) ?? [])
        {
            if (field is not null)
            {
                encoded.Add(Encode(field));
            }
        }

        return encoded.Count > 0 ? encoded : [EncodedField.None];
    }

    private KvQuery<T> Beyond(TField field, bool isUpperBound, bool isBehindIt)
    {
        var (bytes, hasNull) = BoundOf(field);
        var bound = isBehindIt ? FieldEncoding.Behind(bytes) : bytes;
        return new(isUpperBound ? Shape.Between([], bound, hasNull) : Shape.Between(bound, null, hasNull));
    }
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
