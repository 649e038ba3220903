using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ShardedKv.Core.Values;

/// <summary>Which differences between an object and its copy count.</summary>
internal enum Strictness
{
    /// <summary>Only the losses in members of type <c>object</c> or of a type parameter. This suits a library's
    /// envelope, whose own serializer knows what matters in it.</summary>
    Contents,

    /// <summary>Members that come back empty. Whoever writes a serializer may round or convert on purpose.</summary>
    Losses,

    All,
}

/// <summary>Compares an object with the copy that its serializer returns.</summary>
/// <remarks><c>Equals</c> would refuse most classes and every record with a list, and it would accept an entity that
/// has lost everything but its ID. So objects are compared field by field, and collections by their elements whatever
/// their types.</remarks>
internal sealed class ValueComparison
{
    /// <summary>Small objects are compared without a set that ends cycles.</summary>
    private const int UntrackedObjectsMax = 200;

    private static readonly ConcurrentDictionary<Type, Shape> Shapes = new();

    private readonly Func<object, object, bool>? _areSame;
    private Dictionary<object, (object Copy, Difference? Found)>? _compared;
    private int _objects;

    private ValueComparison(Func<object, object, bool>? areSame) => _areSame = areSame;

    /// <param name="areSame">Accepts pairs without looking into them.</param>
    /// <returns>Null if the copy is equal.</returns>
    public static Difference? FirstDifference(
        object sent, object? copy, Strictness strictness, Func<object, object, bool>? areSame) =>
        new ValueComparison(areSame).Compare(sent, copy, strictness)?.Below(TypeState.NameOf(sent.GetType()));

    /// <summary>Whether a collection has data besides its elements.</summary>
    public static bool HasFields(object collection) => ShapeOf(collection).Fields.Length > 0;

    public static void Forget() => Shapes.Clear();

    private static Shape ShapeOf(object value) => Shapes.GetOrAdd(value.GetType(), static type => new(type));

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "A struct needs no constructor.")]
    private static bool IsDefault(object value) =>
        value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType()));

    /// <summary>An <c>ImmutableArray</c> that was never set cannot be enumerated.</summary>
    private static IEnumerable<object?> ElementsOf(IEnumerable collection) =>
        IsDefault(collection) ? [] : collection.Cast<object?>();

    /// <summary>What a serializer may round or trim to nothing counts as empty too.</summary>
    private static bool IsEmpty(object? value) => value switch
    {
        null or (> -1f and < 1f) or (> -1d and < 1d) or (> -1m and < 1m) => true,
        TimeSpan time => time.Duration() < TimeSpan.FromSeconds(1),
        string text => string.IsNullOrWhiteSpace(text),
        IEnumerable elements => !ElementsOf(elements).Any(),
        _ => IsDefault(value),
    };

    /// <summary>A hash that an element of a set or a dictionary shares with its copy.</summary>
    private static int HashOf(object? element, int depth = 3) =>
        element is null || depth == 0 ? 0
        : ShapeOf(element) is var shape && shape.IsScalar ? element.GetHashCode()
        : shape.Fields.Where(field => field is { IsPublic: true, IsDirect: true }).Take(shape.IsPair ? 1 : int.MaxValue)
            .Aggregate(0, (hash, field) => (31 * hash) + HashOf(field.Field.GetValue(element), depth - 1));

    private static Difference? Differ(object? sent, object? copy, Strictness strictness) =>
        strictness == Strictness.All || (strictness == Strictness.Losses && IsEmpty(copy) && !IsEmpty(sent))
            ? new("", sent, copy)
            : null;

    private Difference? Compare(object? sent, object? copy, Strictness strictness)
    {
        if (ReferenceEquals(sent, copy) || sent is null)
        {
            // Some serializers leave null out, so that a member keeps the empty list with which it begins.
            return sent is null && copy is not null && !(copy is IEnumerable and not string && IsEmpty(copy))
                ? Differ(sent, copy, strictness)
                : null;
        }

        var shape = ShapeOf(sent);
        if (shape.IsUnchecked || (shape.EqualsIsEnough && sent.Equals(copy)))
        {
            return null;
        }

        return copy is null || shape.IsScalar ? Differ(sent, copy, strictness)
            : _areSame?.Invoke(sent, copy) == true ? null
            : ++_objects <= UntrackedObjectsMax || sent is ValueType ? CompareObjects(sent, copy, shape, strictness)
            : CompareOnce(sent, copy, shape, strictness);
    }

    /// <summary>A pair that is still being compared counts as equal, which ends a cycle. So does one for which the
    /// stack has no room.</summary>
    private Difference? CompareOnce(object sent, object copy, Shape shape, Strictness strictness)
    {
        _compared ??= new(ReferenceEqualityComparer.Instance);
        if (_compared.TryGetValue(sent, out var known) && ReferenceEquals(known.Copy, copy))
        {
            return known.Found;
        }

        _compared[sent] = (copy, null);
        if (RuntimeHelpers.TryEnsureSufficientExecutionStack()
            && CompareObjects(sent, copy, shape, strictness) is { } found)
        {
            _compared[sent] = (copy, found);
            return found;
        }

        return null;
    }

    private Difference? CompareObjects(object sent, object copy, Shape shape, Strictness strictness)
    {
        bool? areEqual = (sent, copy) switch
        {
            (byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other),
            (ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceEqual(other.Span),
            (Memory<byte> one, Memory<byte> other) => one.Span.SequenceEqual(other.Span),
            (JsonElement one, JsonElement other) => one.ValueKind == other.ValueKind
                && (one.ValueKind == JsonValueKind.Undefined || JsonElement.DeepEquals(one, other)),
            (JsonDocument one, JsonDocument other) => JsonElement.DeepEquals(one.RootElement, other.RootElement),
            (JsonNode one, JsonNode other) => JsonNode.DeepEquals(one, other),
            (StringBuilder one, StringBuilder other) => one.Equals(other),
            (Exception one, Exception other) => one.GetType() == other.GetType() && one.Message == other.Message,
            _ => null,
        };
        if (areEqual is not null)
        {
            return areEqual.Value ? null : Differ(sent, copy, strictness);
        }

        var areCollections = sent is IEnumerable && copy is IEnumerable and not string;
        if (sent.GetType() != copy.GetType() && !(areCollections && shape.Fields is []))
        {
            return Differ(sent, copy, strictness);
        }

        return CompareFields(sent, copy, shape, strictness)
            ?? (areCollections ? CompareElements((IEnumerable)sent, (IEnumerable)copy, strictness) : null);
    }

    private Difference? CompareFields(object sent, object copy, Shape shape, Strictness strictness)
    {
        foreach (var field in shape.Fields)
        {
            var inField = strictness == Strictness.Contents && IsOpen(field) ? Strictness.Losses : strictness;
            if (CompareField(sent, copy, field, inField) is { } difference
                && (field.IsPublic || !shape.IsOpaque || !sent.Equals(copy)))
            {
                // The private parts of .NET's own types would tell the reader nothing.
                return field.IsPublic ? difference.Below($".{field.Name}")
                    : TypeState.IsOfDotNet(field.Field.DeclaringType!) ? new("", sent, copy)
                    : difference.Below($".{field.Name}") with { IsPrivate = true };
            }
        }

        return null;

        static bool IsOpen(StateField field) => field.Field.FieldType == typeof(object)
            || field.Field.DeclaringType!.GenericTypeArguments.Any(
                argument => argument == field.Field.FieldType && !TypeState.IsOfDotNet(field.Field.DeclaringType));
    }

    private Difference? CompareField(object sent, object copy, StateField field, Strictness strictness)
    {
        var value = field.Field.GetValue(sent);
        var difference = Compare(value, field.Field.GetValue(copy), strictness);

        if (difference is { Path: "", Copy: null } && IsEmpty(value)
            && field.Member.IsDefined(typeof(JsonExtensionDataAttribute), inherit: false))
        {
            return null;
        }

        // A getter may fill an empty field, and a setter may hold the same value in another form.
        return difference is not null && !field.IsDirect && (value is null || field.Property!.CanWrite)
            ? Compare(field.Property!.GetValue(sent), field.Property.GetValue(copy), strictness)
            : difference;
    }

    private Difference? CompareElements(IEnumerable sent, IEnumerable copy, Strictness strictness)
    {
        var (elements, copies) = (ElementsOf(sent).ToList(), ElementsOf(copy).ToList());
        if (elements.Count != copies.Count)
        {
            return Differ(elements, copies, strictness)?.Below(".Count");
        }

        if (sent.GetType() == copy.GetType() && IsDefault(copy) && !IsDefault(sent))
        {
            return Differ(sent, copy, strictness);
        }

        ILookup<int, object?>? byHash = null;
        for (var place = 0; place < elements.Count; place++)
        {
            if (Compare(elements[place], copies[place], strictness) is not { } difference)
            {
                continue;
            }

            if (!ShapeOf(sent).IsUnordered && !ShapeOf(copy).IsUnordered)
            {
                return difference.Below("[]");
            }

            byHash ??= copies.ToLookup(one => HashOf(one));
            if (Search(elements[place], byHash[HashOf(elements[place])], difference, strictness) is { } remaining)
            {
                return remaining.Below("[]");
            }
        }

        return null;
    }

    /// <param name="inPlace">How the element differs from the copy in its place.</param>
    /// <returns>Null if one of the candidates is equal.</returns>
    private Difference? Search(
        object? element, IEnumerable<object?> candidates, Difference inPlace, Strictness strictness)
    {
        // An element that its serializer may change can have another hash afterwards.
        var difference = strictness == Strictness.All ? inPlace : null;
        foreach (var candidate in candidates)
        {
            if ((difference = Compare(element, candidate, strictness)) is null)
            {
                break;
            }
        }

        return difference;
    }

    /// <summary>How objects of one type are compared.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TypeState.TrimmedMembers)]
    private sealed class Shape
    {
        public Shape(Type type)
        {
            var isCollection = type.IsAssignableTo(typeof(IEnumerable));
            IsUnchecked = TypeState.IsUnchecked(type) || type.IsAssignableTo(typeof(Delegate))
                || type == typeof(object);
            IsScalar = PlainTypes.IsScalar(type) || type.IsAssignableTo(typeof(Type))
                || (isCollection && type.IsAssignableTo(typeof(IConvertible)));
            EqualsIsEnough = IsScalar || (TypeState.IsOfDotNet(type) && !type.IsGenericType && !isCollection);
            IsPair = type.Name == "KeyValuePair`2";
            IsUnordered = !type.Name.Contains("Sorted", StringComparison.Ordinal) && Array.Exists(
                type.GetInterfaces(),
                one => one.Name is "IDictionary" or "IDictionary`2" or "IReadOnlyDictionary`2" or "ISet`1"
                    or "IReadOnlySet`1" || type.Name == "ConcurrentBag`1");

            // A collection's other fields hold its elements.
            Fields = IsScalar ? [] : Array.FindAll(TypeState.Of(type), field => !field.IsIgnored && (!isCollection
                || (field is { IsAutomatic: true, IsPublic: true } && IsOwnCode(field.Field.DeclaringType!))));
            IsOpaque = !Array.Exists(Fields, field => field.IsAutomatic);
        }

        public bool IsUnchecked { get; }

        public bool IsScalar { get; }

        public bool EqualsIsEnough { get; }

        public bool IsPair { get; }

        public bool IsUnordered { get; }

        /// <summary>Whether it is the kind of type that can hold one value in several ways, such as a number of any
        /// size. Its <c>Equals</c> then decides about its private fields.</summary>
        public bool IsOpaque { get; }

        public StateField[] Fields { get; }

        /// <summary>The compiler's iterators have public fields.</summary>
        private static bool IsOwnCode(Type type) =>
            !TypeState.IsOfDotNet(type) && !type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);
    }
}
