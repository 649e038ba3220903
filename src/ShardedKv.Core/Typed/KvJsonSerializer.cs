using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv;

/// <summary>Stores values as JSON, with System.Text.Json.</summary>
/// <remarks>
/// The declared type decides what is written, and a property that the stored value lacks reads as its default.
/// </remarks>
public sealed class KvJsonSerializer : IKvSerializer
{
    /// <summary>Without fields, a tuple would be stored as an empty object.</summary>
    private static readonly JsonSerializerOptions Defaults = new(JsonSerializerDefaults.Web) { IncludeFields = true };

    private readonly JsonSerializerOptions _options;

    /// <summary>The default serializer: public properties and fields, with names in camel case.</summary>
    public KvJsonSerializer() => _options = Defaults;

    /// <summary>A serializer with your own options.</summary>
    public KvJsonSerializer(JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
    }

    /// <summary>A serializer that uses no reflection, and knows only the types of the context.</summary>
    /// <remarks>
    /// Like the default serializer, it includes public fields and ignores the case of names when it reads. It writes
    /// names in camel case, unless the context has a naming policy of its own.
    /// </remarks>
    public KvJsonSerializer(JsonSerializerContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        _options = new JsonSerializerOptions(context.Options)
        {
            PropertyNamingPolicy = context.Options.PropertyNamingPolicy ?? Defaults.PropertyNamingPolicy,
            PropertyNameCaseInsensitive = true,
            IncludeFields = true,
        };
    }

    private static ReadOnlySpan<byte> ByteOrderMark => [0xEF, 0xBB, 0xBF];

    /// <inheritdoc />
    public ReadOnlyMemory<byte> Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, InfoOf<T>());

    /// <inheritdoc />
    public T Deserialize<T>(ReadOnlyMemory<byte> bytes)
    {
        // A value can be a file that somebody saved with an editor and stored with skv.
        var json = bytes.Span.StartsWith(ByteOrderMark) ? bytes.Span[ByteOrderMark.Length..] : bytes.Span;
        return JsonSerializer.Deserialize(json, InfoOf<T>()) ?? throw new JsonException("The JSON value is null.");
    }

    private JsonTypeInfo<T> InfoOf<T>()
    {
        if (!_options.IsReadOnly)
        {
            Complete();
        }

        return (JsonTypeInfo<T>)_options.GetTypeInfo(typeof(T));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns that switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "So does compiling ahead of time.")]
    private void Complete()
    {
        if (JsonSerializer.IsReflectionEnabledByDefault)
        {
            _options.MakeReadOnly(populateMissingResolver: true);
        }
        else if (_options.TypeInfoResolver is null)
        {
            throw new InvalidOperationException(
                "This program is trimmed, or has turned off JSON reflection. List your types in a "
                + "JsonSerializerContext, and call the typed methods on store.WithSerializer(YourContext.Default).");
        }
        else
        {
            _options.MakeReadOnly();
        }
    }
}
