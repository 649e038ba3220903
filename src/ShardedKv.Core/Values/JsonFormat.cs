using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Values;

/// <summary>Writes objects as JSON that reads back as the same object, and refuses the others. Values and events both
/// use it.</summary>
internal sealed class JsonFormat
{
    private readonly JsonSerializerOptions _options;
    private readonly Func<object, object, bool>? _areSame;

    /// <summary>They are not found by their types, because a hot reload gives a type a new contract.</summary>
    private readonly ConcurrentDictionary<JsonTypeInfo, Contract> _contracts = new();

    /// <param name="given">They are copied.</param>
    /// <param name="areSame">Accepts an object's copy without looking into it.</param>
    public JsonFormat(JsonSerializerOptions given, Func<object, object, bool>? areSame = null)
    {
        var unchanged = Completed(new(given));
        _areSame = areSame;
        _options = new(unchanged)
        {
            Encoder = given.Encoder ?? Utf8TextEncoder.Instance,
            TypeInfoResolver = unchanged.TypeInfoResolver!
                .WithAddedModifier(new RestoringContracts(unchanged).Complete).WithAddedModifier(Subclasses.Complete),
        };
        _options.MakeReadOnly();
    }

    /// <summary>Without fields, a tuple would be stored as an empty object.</summary>
    public static JsonSerializerOptions DefaultOptions() => new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        AllowOutOfOrderMetadataProperties = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    /// <summary>Writes a value that may be read as its own type, or as a base that declares that type.</summary>
    /// <exception cref="NotSupportedException">It would not come back.</exception>
    public byte[] Write<T>(T value)
    {
        var contract = ContractOf(typeof(T) == typeof(object) && value is not null ? value.GetType() : typeof(T));
        return Write(value, contract, contract.OfDeclarer ?? contract.Own, isChecked: true);
    }

    /// <summary>Writes an object whose type is stored beside it.</summary>
    /// <exception cref="NotSupportedException">It would not come back.</exception>
    public byte[] WriteExactType(object value, bool isChecked)
    {
        var contract = ContractOf(value.GetType());
        return Write(value, contract, contract.Own, isChecked);
    }

    public T Read<T>(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(TextOf(bytes).Span, _options.GetTypeInfo<T>()) ?? throw IsNull();

    public object Read(ReadOnlyMemory<byte> bytes, Type type) =>
        JsonSerializer.Deserialize(TextOf(bytes).Span, _options.GetTypeInfo(type)) ?? throw IsNull();

    /// <summary>Whether objects of a type are written without being read back.</summary>
    public bool IsPlain(Type type) => ContractOf(type).IsPlain;

    /// <summary>Whether a stored value can have properties that a type does not know, and an update can keep them.
    /// References between objects are numbered anew with every write, so values with them cannot be merged.</summary>
    public bool CanKeepUnknown(Type type) => type != typeof(object)
        && (_options.ReferenceHandler is null || _options.ReferenceHandler == ReferenceHandler.IgnoreCycles)
        && _options.GetTypeInfo(type) is { Kind: not JsonTypeInfoKind.None } info
        && (info.ElementType is null || !PlainTypes.IsScalar(info.ElementType));

    /// <inheritdoc cref="UnknownProperties.Keep"/>
    public ReadOnlyMemory<byte> KeepUnknown(Type readAs, ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> written) =>
        UnknownProperties.Keep(_options.GetTypeInfo(readAs), TextOf(stored), written);

    /// <summary>A value can be a file that somebody saved with an editor and stored with skv.</summary>
    private static ReadOnlyMemory<byte> TextOf(ReadOnlyMemory<byte> bytes) => StrictText.WithoutByteOrderMark(bytes);

    private static JsonException IsNull() => new("The JSON value is null.");

    private static string RemedyFor(Difference difference) => difference switch
    {
        { Sent: string text } when !Utf8TextEncoder.IsValid(text) => "Do not cut a text inside a character",
        { IsOfType: true, Copy: JsonElement } => "Declare its exact type, or JsonElement, instead of object",
        { IsOfType: true } => "Declare the subclass on its base with [JsonDerivedType], or use its exact type",
        { IsPrivate: true } => "Show it in a public property",
        _ => "It needs a setter, and a type or a converter with which System.Text.Json keeps all of it. If it is"
            + " computed, compute it in its getter",
    };

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns that switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "So does compiling ahead of time.")]
    private static JsonSerializerOptions Completed(JsonSerializerOptions options)
    {
        if (JsonSerializer.IsReflectionEnabledByDefault)
        {
            options.MakeReadOnly(populateMissingResolver: true);
        }
        else if (options.TypeInfoResolver is null)
        {
            throw new InvalidOperationException(
                "This program is trimmed, or has turned off JSON reflection. List your types in a "
                + "JsonSerializerContext, and call the typed methods on store.WithSerializer(YourContext.Default).");
        }
        else
        {
            options.MakeReadOnly();
        }

        return options;
    }

    private byte[] Write<T>(T value, Contract contract, JsonTypeInfo info, bool isChecked)
    {
        var surprises = PlainTypes.Surprises;
        byte[] bytes;
        try
        {
            bytes = info is JsonTypeInfo<T> exact
                ? JsonSerializer.SerializeToUtf8Bytes(value, exact)
                : JsonSerializer.SerializeToUtf8Bytes(value, info);
        }
        catch (Exception failure) when (failure is not (JsonException or NotSupportedException or OutOfMemoryException))
        {
            var path = TypeState.NameOf(value!.GetType()) + WriteFailures.PathIn(value, _options);
            throw new NotSupportedException($"{path} cannot be written. {failure.Message}", failure);
        }

        if ((!contract.IsTrusted || PlainTypes.Surprises != surprises) && isChecked && value is not null)
        {
            Check(value, bytes, contract);
        }

        return bytes;
    }

    private void Check(object value, byte[] bytes, Contract contract)
    {
        if (TypeState.IsUnchecked(value.GetType()))
        {
            return;
        }

        object? copy;
        try
        {
            copy = JsonSerializer.Deserialize(bytes, contract.Own);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new NotSupportedException(
                $"It could not be read again. {failure.Message} If a class cannot be created, give it a constructor "
                + "without parameters, which may be private.",
                failure);
        }

        if (ValueComparison.FirstDifference(value, copy, Strictness.All, _areSame) is { } difference)
        {
            throw new NotSupportedException(
                $"It would not read back as it was written, because {difference}. {RemedyFor(difference)}. If the "
                + "difference does no harm, mark the member with [KvUnchecked].");
        }

        contract.IsTrusted = contract.IsPlain;
    }

    private Contract ContractOf(Type type) => _contracts.GetOrAdd(_options.GetTypeInfo(type), static own => new(own));

    private sealed class Contract
    {
        public Contract(JsonTypeInfo own)
        {
            var (type, options) = (own.Type, own.Options);
            (Own, IsPlain) = (own, PlainTypes.IsPlain(type, options));
            var ignoresDiscriminator = Own is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
                && (Own.UnmappedMemberHandling ?? options.UnmappedMemberHandling) == JsonUnmappedMemberHandling.Skip
                && !Own.Properties.Any(property => property.IsExtensionData);
            if (ignoresDiscriminator && Subclasses.DeclarerOf(type, options) is { } declarer
                && options.TryGetTypeInfo(declarer, out var info))
            {
                OfDeclarer = info;
            }
        }

        public JsonTypeInfo Own { get; }

        /// <summary>That of a base which declares the type. It also writes the discriminator.</summary>
        public JsonTypeInfo? OfDeclarer { get; }

        public bool IsPlain { get; }

        /// <summary>Whether it is plain, and a first value has shown that it can be read at all.</summary>
        public bool IsTrusted { get; set; }
    }
}
