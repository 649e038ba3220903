using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.OpenApi;

/// <summary>Makes the JSON Schemas of documents and values, and collects those that have a name.</summary>
internal sealed class OpenApiSchemas
{
    private const string Prefix = "#/components/schemas/";

    /// <summary>A type's schema comes from the first of these serializers that knows it.</summary>
    private static readonly JsonSerializerContext[] Contexts =
    [
        ContractJsonContext.Default, StatusJsonContext.Default, ConfigurationJsonContext.Default,
        QueryJsonContext.Default, OperationJsonContext.Default,
    ];

    private static readonly Dictionary<Type, TypeNotes> Notes =
        StatusNotes.All.Concat(ClusterNotes.All).ToDictionary(notes => notes.Type);

    private readonly SortedDictionary<string, JsonObject> _named = new(StringComparer.Ordinal);

    /// <summary>The schemas that were referred to so far.</summary>
    public JsonObject Named => _named.ToJsonObject(schema => schema.Key, schema => schema.Value);

    public JsonObject Of(ValueForm form) => form switch
    {
        { Name: { } name } => Refer(name, () => Of(form with { Name = null })),
        { Or: { } other } => AnyOf(Of(other), Of(form with { Or = null })),
        _ => new JsonObject
        {
            ["type"] = form.Type,
            ["description"] = form.Description,
            ["format"] = form.Format,
            ["pattern"] = form.Pattern,
            ["minimum"] = form.Minimum,
            ["maximum"] = form.Maximum,
            ["minLength"] = form.LengthMin,
            ["maxLength"] = form.LengthMax,
            ["enum"] = form.Words.ToJsonArray(word => word),
            ["default"] = JsonNodes.Of(form.Default),
            ["examples"] = form.Example is { } example ? new JsonArray(example) : null,
        }.WithoutEmpty(),
    };

    /// <summary>A document, or an array of documents.</summary>
    public JsonObject Of(Type type)
    {
        if (type.IsArray)
        {
            return new() { ["type"] = "array", ["items"] = Of(type.GetElementType()!) };
        }

        var document = DocumentOf(type) ?? throw new ArgumentException($"{type} is not described.", nameof(type));
        var reference = Refer(document.Name, () =>
        {
            var schema = type == typeof(KeyOperationDocument) ? Operations()
                : type == typeof(ReplyList) ? Replies()
                : Export(type);
            schema.Insert(0, "description", document.Description);
            var example = type.GetCustomAttribute<DocumentExampleAttribute>()?.Json
                ?? Notes.GetValueOrDefault(type)?.Example;
            schema["example"] = example is null ? null : JsonNode.Parse(example);
            return schema.WithoutEmpty();
        });

        // A list of keys can have plain strings too.
        return type == typeof(KeyDocument) ? AnyOf(Of(ValueForms.Text with { LengthMin = 1 }), reference) : reference;
    }

    private static DocumentAttribute? DocumentOf(Type type) =>
        type.GetCustomAttribute<DocumentAttribute>() ?? Notes.GetValueOrDefault(type)?.Document;

    private static FieldAttribute? FieldOf(JsonPropertyInfo member) => FieldAttribute.Of(member)
        ?? Notes.GetValueOrDefault(member.DeclaringType)?[((MemberInfo)member.AttributeProvider!).Name];

    private static ValueForm FormOf(string name) => (ValueForm)(typeof(ValueForms).GetField(name)?.GetValue(null)
        ?? typeof(ValueForms).GetProperty(name)!.GetValue(null)!);

    private static JsonObject AnyOf(JsonObject one, JsonObject other) =>
        new() { ["anyOf"] = new JsonArray(one, other) };

    private static bool WritesNulls(JsonTypeInfo type) =>
        type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.Never;

    private static bool IsAlwaysWritten(JsonPropertyInfo member, JsonTypeInfo owner) =>
        member.Get is not null
        && !member.AttributeProvider!.IsDefined(typeof(JsonIgnoreAttribute), inherit: false)
        && (WritesNulls(owner) || !member.IsGetNullable);

    /// <summary>The limits of a list apply to its items.</summary>
    private static void Limit(JsonObject schema, FieldAttribute field)
    {
        if (schema["items"] is JsonObject items)
        {
            Limit(items, field);
            return;
        }

        schema["minimum"] ??= JsonNodes.Of(field.Minimum);
        schema["maximum"] ??= JsonNodes.Of(field.Maximum);
        schema["minLength"] ??= JsonNodes.Of(field.LengthMin);

        // The exporter takes a default from a constructor's optional parameter, which means nothing in JSON.
        schema["default"] = JsonNodes.Of(field.Default);
        if (field.Words.Length > 0)
        {
            schema["type"] = "string";
            schema["enum"] = field.Words.ToJsonArray(word => word);
        }

        schema.WithoutEmpty();
    }

    private JsonObject Refer(string name, Func<JsonObject> describe)
    {
        if (!_named.ContainsKey(name))
        {
            _named[name] = describe();
        }

        return new() { ["$ref"] = Prefix + name };
    }

    private JsonObject Export(Type type)
    {
        var info = Contexts.Select(context => context.GetTypeInfo(type)).First(found => found is not null)!;
        var options = new JsonSchemaExporterOptions
        {
            TreatNullObliviousAsNonNullable = true,
            TransformSchemaNode = (context, node) => context.Path.IsEmpty ? node : Transform(context, node, info),
        };
        var schema = info.GetJsonSchemaAsNode(options).AsObject();
        foreach (var member in info.Properties.Where(member => member.Get is not null))
        {
            if (FieldOf(member) is { } field)
            {
                var described = schema["properties"]![member.Name]!.AsObject();
                described["description"] = field.Description;
                Limit(described, field);
            }
        }

        schema["required"] = info.Properties.Where(member => IsAlwaysWritten(member, info))
            .ToJsonArray(member => member.Name);
        schema["additionalProperties"] = DocumentOf(type)!.IsClosed ? false : null;
        return schema.WithoutEmpty();
    }

    /// <summary>Completes the exporter's schema of a member or of a list's item.</summary>
    private JsonObject Transform(JsonSchemaExporterContext context, JsonNode exported, JsonTypeInfo document)
    {
        var type = Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type;
        var member = context.PropertyInfo;
        var mayBeNull = WritesNulls(document) && member is { IsGetNullable: true };

        var schema = (member is null ? null : FieldOf(member)) switch
        {
            { IsIgnored: true } => [],
            { Form: { } form } => Of(FormOf(form)),
            _ when type == typeof(Base64Bytes) => Of(ValueForms.Base64Url),
            _ when type == typeof(Utf8Text) => Of(ValueForms.Text),
            _ when type == typeof(JsonElement) => Of(ValueForms.AnyObject),
            _ when DocumentOf(type) is not null => mayBeNull ? AnyOf(Of(type), new() { ["type"] = "null" }) : Of(type),
            _ => Plain(exported.AsObject(), type, mayBeNull),
        };
        return schema.WithoutEmpty();
    }

    /// <param name="mayBeNull">False for a member that is left out instead of being null.</param>
    private static JsonObject Plain(JsonObject schema, Type type, bool mayBeNull)
    {
        if (!mayBeNull && schema["type"] is JsonArray types)
        {
            schema["type"] = types.GetValues<string>().Single(name => name != "null");
        }

        schema["format"] ??= type == typeof(long) ? "int64" : type == typeof(int) ? "int32" : null;
        return schema;
    }

    private JsonObject Replies() => new()
    {
        ["type"] = "array",
        ["items"] = AnyOf(Of(typeof(ReplyDocument)), Of(typeof(ErrorDocument))),
    };

    /// <summary>One schema for each operation that is declared, told apart by <c>op</c>.</summary>
    private JsonObject Operations() => new()
    {
        ["oneOf"] = KeyOperations.Named.ToJsonArray(type => Refer($"{type.Kind}Operation", () => Operation(type))),
        ["discriminator"] = new JsonObject
        {
            ["propertyName"] = "op",
            ["mapping"] = KeyOperations.Named.ToJsonObject(type => type.Name, type => $"{Prefix}{type.Kind}Operation"),
        },
    };

    private JsonObject Operation(RequestType type)
    {
        var (schema, note) = (Export(typeof(KeyOperationDocument)), OperationNotes.Of(type));
        var all = schema["properties"]!;
        all["op"]!["enum"] = new JsonArray(type.Name);
        if (note.Value is { } value)
        {
            all["value"]!["description"] = value;
        }

        schema["properties"] = KeyOperationJson.MembersOf(type)
            .ToJsonObject(member => member.Name, member => all[member.Name]!.DeepClone());
        schema.Insert(0, "description", note.InList);
        return schema;
    }
}
