using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;
using ShardedKv.Node.OpenApi;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <summary>The document that a node serves, read as its users' tools do.</summary>
internal static class OpenApiDocument
{
    private const string Schemas = "#/components/schemas/";

    private static readonly EvaluationOptions Listed = new() { OutputFormat = OutputFormat.List };

    public static JsonObject Root { get; } = JsonNode.Parse(OpenApiText.Utf8.Span)!.AsObject();

    public static ImmutableArray<OpenApiOperation> Operations { get; } =
    [
        .. from path in Root["paths"]!.AsObject()
           from member in path.Value!.AsObject()
           where member.Key != "parameters"
           let parameters = Items(path.Value["parameters"]).Concat(Items(member.Value!["parameters"])).Select(Update)
           select new OpenApiOperation(path.Key, member.Key.ToUpperInvariant(), member.Value!.AsObject(), [.. parameters.Select(parameter => new OpenApiParameter(parameter))]),
    ];

    /// <summary>Of requests and answers, wherever they stand.</summary>
    public static IEnumerable<JsonObject> Objects { get; } = [.. ObjectsIn(Root)];

    /// <summary>The node itself, or what it refers to.</summary>
    public static JsonObject Update(JsonNode? node)
    {
        var target = node;
        if (node!["$ref"] is { } reference)
        {
            target = ((string)reference!)[2..].Split('/').Aggregate((JsonNode?)Root, (at, name) => at?[name]);
        }

        return target?.AsObject() ?? throw new KeyNotFoundException($"{node["$ref"]} leads nowhere");
    }

    /// <summary>A member that the schema does not name is a fault here, though clients have to pass over it.</summary>
    /// <returns>What is wrong with the value.</returns>
    public static IEnumerable<string> Faults(JsonNode schema, JsonNode? value)
    {
        var whole = new JsonObject { ["allOf"] = new JsonArray(schema.DeepClone()), ["$defs"] = Root["components"]!["schemas"]!.DeepClone() };
        foreach (var named in ObjectsIn(whole).Where(one => one["properties"] is JsonObject && one["additionalProperties"] is null).ToArray())
        {
            named["additionalProperties"] = false;
        }

        // This is the dialect of OpenAPI 3.1.
        var options = new BuildOptions { Dialect = Dialect.Draft202012, SchemaRegistry = new() };
        var text = whole.ToJsonString().Replace(Schemas, "#/$defs/", StringComparison.Ordinal);
        var result = JsonSchema.FromText(text, options).Evaluate(JsonSerializer.SerializeToElement(value), Listed);
        return result.IsValid ? [] : result.Details!.Where(detail => detail.Errors is not null).SelectMany(detail => detail.Errors!.Select(error => $"{detail.InstanceLocation}: {error.Value}"));
    }

    private static JsonArray Items(JsonNode? list) => list?.AsArray() ?? [];

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? node) => node switch
    {
        JsonObject one => one.SelectMany(member => ObjectsIn(member.Value)).Append(one),
        JsonArray list => list.SelectMany(ObjectsIn),
        _ => [],
    };
}
