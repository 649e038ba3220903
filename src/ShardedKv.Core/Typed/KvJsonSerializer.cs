using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Values;

namespace ShardedKv;

/// <summary>Stores values as JSON, with System.Text.Json.</summary>
/// <remarks>
/// A value reads back as it was written, or it is refused with the name of the member that would differ. Properties
/// need no public setter. A subclass must be declared on its base with <see cref="JsonDerivedTypeAttribute"/>. A
/// property that the stored value lacks reads as its default, and an update keeps those that the type lacks.
/// </remarks>
public sealed class KvJsonSerializer : IKvSerializer
{
    private static readonly JsonSerializerOptions Defaults = JsonFormat.DefaultOptions();

    /// <summary>By their options or contexts. A program may create a view, and so a serializer, for every call.
    /// </summary>
    private static readonly ConditionalWeakTable<object, JsonFormat> Formats = [];

    private readonly object _source;

    /// <summary>The default serializer: public properties and fields, with names in camel case.</summary>
    public KvJsonSerializer() => _source = Defaults;

    /// <summary>A serializer with your own options. Changes to them after its first use have no effect.</summary>
    public KvJsonSerializer(JsonSerializerOptions options) =>
        _source = options ?? throw new ArgumentNullException(nameof(options));

    /// <summary>A serializer that generates no code at run time, and knows only the types of the context.</summary>
    /// <remarks>
    /// Like the default serializer, it includes public fields and ignores the case of names when it reads. It writes
    /// names in camel case, unless the context has a naming policy of its own.
    /// </remarks>
    public KvJsonSerializer(JsonSerializerContext context) =>
        _source = context ?? throw new ArgumentNullException(nameof(context));

    internal JsonFormat Format => field ??= Formats.GetValue(_source, static source => new(OptionsOf(source)));

    /// <inheritdoc />
    /// <exception cref="NotSupportedException">The value would not read back as it is.</exception>
    public ReadOnlyMemory<byte> Serialize<T>(T value) => Format.Write(value);

    /// <inheritdoc />
    public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => Format.Read<T>(bytes);

    private static JsonSerializerOptions OptionsOf(object source) => source is not JsonSerializerContext context
        ? (JsonSerializerOptions)source
        : new(context.Options)
        {
            PropertyNamingPolicy = context.Options.PropertyNamingPolicy ?? Defaults.PropertyNamingPolicy,
            PropertyNameCaseInsensitive = true,
            IncludeFields = true,
            AllowOutOfOrderMetadataProperties = true,
        };
}
