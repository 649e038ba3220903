using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Core.Values;

/// <summary>Decides once for each type whether its values need to be read back before they are stored.</summary>
/// <remarks>A type is plain if all of its fields are written and set again as they are, with none of the application's
/// code in between. Only two things can then still go wrong, and the writer sees both: an object of an undeclared
/// subclass, and invalid text. In doubt a type is not plain, which costs only time.</remarks>
internal static class PlainTypes
{
    private static readonly HashSet<Type> Scalars =
    [
        typeof(string), typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset), typeof(TimeSpan),
        typeof(DateOnly), typeof(TimeOnly),
    ];

    private static readonly HashSet<Type> Collections =
    [
        typeof(List<>), typeof(IList<>), typeof(ICollection<>), typeof(IEnumerable<>), typeof(IReadOnlyList<>),
        typeof(IReadOnlyCollection<>), typeof(HashSet<>), typeof(ImmutableArray<>), typeof(ImmutableList<>),
        typeof(IImmutableList<>), typeof(ImmutableHashSet<>), typeof(Dictionary<,>), typeof(IDictionary<,>),
        typeof(IReadOnlyDictionary<,>), typeof(ImmutableDictionary<,>), typeof(IImmutableDictionary<,>),
    ];

    /// <summary>Counts what this thread's writers have met that a plain type does not rule out. They do not throw,
    /// because only a comparison can name the member, and can tell whether it holds data at all.</summary>
    [field: ThreadStatic]
    public static int Surprises { get; private set; }

    public static void NoteSurprise() => Surprises++;

    public static bool IsScalar(Type type) => type.IsPrimitive || type.IsEnum || Scalars.Contains(type);

    public static bool IsPlain(Type type, JsonSerializerOptions options) =>
        options is
        {
            Encoder: Utf8TextEncoder,
            DefaultIgnoreCondition: JsonIgnoreCondition.Never,
            DictionaryKeyPolicy: null,
            ReferenceHandler: null,
            IgnoreReadOnlyFields: false,
            IgnoreReadOnlyProperties: false,
            PreferredObjectCreationHandling: JsonObjectCreationHandling.Replace,
        }
        && IsPlain(type, options, []);

    private static bool IsPlain(Type type, JsonSerializerOptions options, HashSet<Type> seen)
    {
        if (!seen.Add(type))
        {
            return true;
        }

        if (!options.TryGetTypeInfo(type, out var info) || !IsBuiltIn(info.Converter))
        {
            return false;
        }

        return info.Kind switch
        {
            _ when Nullable.GetUnderlyingType(type) is { } underlying => IsPlain(underlying, options, seen),
            JsonTypeInfoKind.None => IsScalar(type) || type == typeof(byte[]),
            JsonTypeInfoKind.Object => IsPlainObject(info, seen),
            _ => (type.IsSZArray || (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition())))
                && (info.KeyType is null || IsScalar(info.KeyType)) && IsPlain(info.ElementType!, options, seen),
        };
    }

    private static bool IsBuiltIn(JsonConverter? converter) =>
        converter is null || converter.GetType().Assembly == typeof(JsonSerializer).Assembly;

    private static bool IsPlainObject(JsonTypeInfo info, HashSet<Type> seen)
    {
        var subclasses = info.PolymorphismOptions?.DerivedTypes ?? [];
        if (!subclasses.All(one => IsPlain(one.DerivedType, info.Options, seen)))
        {
            return false;
        }

        if (info.Type.IsAbstract)
        {
            return info.PolymorphismOptions?.UnknownDerivedTypeHandling
                == JsonUnknownDerivedTypeHandling.FailSerialization;
        }

        var fields = TypeState.Of(info.Type);
        var read = info.Properties.Where(one => one.Set is not null || one.AssociatedParameter is not null).ToList();
        return (!TypeState.IsOfDotNet(info.Type) || info.Type.Name.StartsWith("ValueTuple`", StringComparison.Ordinal))
            && info is { OnDeserializing: null, OnDeserialized: null, PreferredPropertyObjectCreationHandling: null }
            && Constructors.CanCreate(info)
            && (info.CreateObject is not null
                || Constructors.OnlyStoresArguments(info.ConstructorAttributeProvider as MethodBase))
            && read.TrueForAll(one => IsCopied(one, fields) && IsPlain(one.PropertyType, info.Options, seen))
            && fields.All(field => field.IsIgnored || read.Exists(one => RestoringContracts.Shows(one, field)));
    }

    private static bool IsCopied(JsonPropertyInfo property, StateField[] fields) =>
        property is { Get: not null, ShouldSerialize: null, ObjectCreationHandling: null, IsExtensionData: false }
        && IsBuiltIn(property.CustomConverter)
        && Array.Find(fields, field => RestoringContracts.Shows(property, field)) is { IsDirect: true } state
        && property.PropertyType == state.Field.FieldType
        && (state.Property?.SetMethod is not { } setter || Constructors.OnlyStoresArguments(setter));
}
