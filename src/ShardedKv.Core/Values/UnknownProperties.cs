using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ShardedKv.Core.Values;

/// <summary>Carries the properties that a type does not know from a stored value into its successor, so that one
/// release of an application does not erase what another has added.</summary>
internal static class UnknownProperties
{
    /// <param name="info">The type as which <paramref name="stored"/> was read.</param>
    /// <returns><paramref name="written"/> itself if there is nothing to keep.</returns>
    public static ReadOnlyMemory<byte> Keep(
        JsonTypeInfo info, ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> written)
    {
        var options = info.Options;
        var syntax = new JsonDocumentOptions
        {
            AllowTrailingCommas = options.AllowTrailingCommas,
            CommentHandling = options.ReadCommentHandling,
            MaxDepth = options.MaxDepth,
        };
        using var document = JsonDocument.Parse(stored, syntax);
        if (Find(document.RootElement, info) is not { } restore)
        {
            return written;
        }

        var root = JsonNode.Parse(written.Span, documentOptions: syntax)!;
        restore(root);
        var merged = new MemoryStream(written.Length);
        var style = new JsonWriterOptions { Encoder = options.Encoder, Indented = options.WriteIndented };
        using (var writer = new Utf8JsonWriter(merged, style))
        {
            root.WriteTo(writer);
        }

        return merged.ToArray();
    }

    /// <returns>What adds the unknown properties to the same place of the new value; null if there are none.</returns>
    private static Action<JsonNode?>? Find(JsonElement stored, JsonTypeInfo info) => stored.ValueKind switch
    {
        JsonValueKind.Object or JsonValueKind.Array when info.Kind == JsonTypeInfoKind.Union =>
            FindInUnion(stored, info),
        JsonValueKind.Object when info.Kind == JsonTypeInfoKind.Object => FindInObject(stored, info),
        JsonValueKind.Object when info.Kind == JsonTypeInfoKind.Dictionary => FindInDictionary(stored, info),
        JsonValueKind.Array when info.Kind == JsonTypeInfoKind.Enumerable => FindInArray(stored, info),
        _ => null,
    };

    private static Action<JsonNode?>? FindBelow(
        JsonProperty stored, Type type, JsonSerializerOptions options, string? name)
    {
        if (stored.Value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)
            || Find(stored.Value, InfoOf(type, options)) is not { } restore)
        {
            return null;
        }

        name ??= stored.Name;
        return written => restore((written as JsonObject)?[name]);
    }

    private static Action<JsonNode?>? FindInObject(JsonElement stored, JsonTypeInfo declared)
    {
        var discriminator = declared.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        var info = discriminator is not null && stored.TryGetProperty(discriminator, out var kind)
            ? SubclassOf(declared, kind.ToString())
            : declared;
        Action<JsonNode?>? restore = null;
        foreach (var property in stored.EnumerateObject())
        {
            if (Known(info, property) is { } known)
            {
                restore += known.CustomConverter is null
                    ? FindBelow(property, known.PropertyType, info.Options, known.Name)
                    : null;
            }
            else if ((info == declared || !property.NameEquals(discriminator))
                && !info.Properties.Any(static one => one.IsExtensionData))
            {
                restore += written => Add((JsonObject)written!, property);
            }
        }

        // An object of another subclass is a new object.
        return restore is null ? null : written =>
        {
            if (written is JsonObject successor
                && SubclassOf(declared, discriminator is null ? null : successor[discriminator]?.ToString()) == info)
            {
                restore(successor);
            }
        };
    }

    /// <summary>A value of another case is a new value.</summary>
    private static Action<JsonNode?>? FindInUnion(JsonElement stored, JsonTypeInfo union)
    {
        if (CaseOf(stored.Deserialize(union)) is not { } type
            || Find(stored, InfoOf(type, union.Options)) is not { } restore)
        {
            return null;
        }

        return written =>
        {
            if (written is not null && CaseOf(written.Deserialize(union)) == type)
            {
                restore(written);
            }
        };

        Type? CaseOf(object? value) => value is null ? null : union.UnionDeconstructor!(value).CaseType;
    }

    private static Action<JsonNode?>? FindInDictionary(JsonElement stored, JsonTypeInfo info)
    {
        var restores = stored.EnumerateObject()
            .Select(entry => FindBelow(entry, info.ElementType!, info.Options, name: null))
            .OfType<Action<JsonNode?>>().ToList();
        return restores is [] ? null : written => restores.ForEach(restore => restore(written));
    }

    /// <summary>Elements have no identity, so only one that is unchanged keeps its unknown properties. It may move.
    /// </summary>
    private static Action<JsonNode?>? FindInArray(JsonElement stored, JsonTypeInfo array)
    {
        var info = InfoOf(array.ElementType!, array.Options);
        if (info.Kind == JsonTypeInfoKind.None || stored.EnumerateArray().All(one => Find(one, info) is null))
        {
            return null;
        }

        return written =>
        {
            var byText = stored.EnumerateArray()
                .GroupBy(element => TextOf(JsonSerializer.SerializeToNode(element.Deserialize(info), info)))
                .ToDictionary(same => same.Key, same => new Queue<JsonElement>(same));
            foreach (var element in written as JsonArray ?? [])
            {
                if (byText.GetValueOrDefault(TextOf(element))?.TryDequeue(out var before) == true)
                {
                    Find(before, info)?.Invoke(element);
                }
            }
        };

        static string TextOf(JsonNode? node) => node?.ToJsonString() ?? "";
    }

    private static JsonTypeInfo InfoOf(Type type, JsonSerializerOptions options) =>
        options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    private static JsonTypeInfo SubclassOf(JsonTypeInfo info, string? discriminator) =>
        discriminator is not null && info.PolymorphismOptions!.DerivedTypes
            .FirstOrDefault(one => one.TypeDiscriminator?.ToString() == discriminator).DerivedType is { } type
            ? info.Options.GetTypeInfo(type)
            : info;

    /// <summary>A member with <c>JsonIgnore</c> is not known, because another release may store it.</summary>
    private static JsonPropertyInfo? Known(JsonTypeInfo info, JsonProperty stored)
    {
        for (var place = 0; place < info.Properties.Count; place++)
        {
            if (info.Properties[place] is var one && stored.NameEquals(one.Name) && IsUsed(one))
            {
                return one;
            }
        }

        return !info.Options.PropertyNameCaseInsensitive ? null : info.Properties
            .FirstOrDefault(one => one.Name.Equals(stored.Name, StringComparison.OrdinalIgnoreCase) && IsUsed(one));

        static bool IsUsed(JsonPropertyInfo property) =>
            !property.IsExtensionData && (property.Get is not null || property.Set is not null);
    }

    /// <summary>Readers expect a discriminator such as <c>$type</c> first.</summary>
    private static void Add(JsonObject written, JsonProperty unknown)
    {
        if (!written.ContainsKey(unknown.Name))
        {
            var value = unknown.Value.ValueKind switch
            {
                JsonValueKind.Object => JsonObject.Create(unknown.Value),
                JsonValueKind.Array => JsonArray.Create(unknown.Value),
                _ => (JsonNode?)JsonValue.Create(unknown.Value),
            };
            written.Insert(unknown.Name.StartsWith('$') ? 0 : written.Count, unknown.Name, value);
        }
    }
}
