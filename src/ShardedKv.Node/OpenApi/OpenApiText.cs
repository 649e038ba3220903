using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.OpenApi;

/// <summary>The HTTP API in OpenAPI 3.1, generated from the route table, the error table and the JSON types.</summary>
internal sealed class OpenApiText
{
    private const string Introduction =
        "Any node can serve any key. Every GET path also supports HEAD. Errors are problem documents (RFC 9457) with "
        + "a stable `type` and a `detail` that says what to do. Any request can get these errors: 404 "
        + "`no-such-resource` for an unknown path, 405 `method-not-allowed` for an unsupported method, and 403 "
        + "`other-site` or `unknown-host` for a cross-site request from a browser. Once a login is required, requests "
        + "can also get 401 `unauthenticated`, 403 `forbidden` and 429 `rate-limited`; `x-access` names the rule of "
        + "each operation. An application that is only a "
        + "client of the store answers requests about the cluster with 421 `not-a-node`. In JSON, bytes that are valid "
        + "UTF-8 appear as text; other bytes appear in base64url, in a field whose name ends in `64`.";

    private static readonly Lazy<byte[]> Text = new(() => new OpenApiText().Write());

    private readonly OpenApiSchemas _schemas = new();
    private readonly Dictionary<object, string> _references = new(ReferenceEqualityComparer.Instance);

    public static ReadOnlyMemory<byte> Utf8 => Text.Value;

    private static IEnumerable<(string Name, T Value)> FieldsOf<T>(Type table) => table
        .GetFields(BindingFlags.Public | BindingFlags.Static)
        .Where(field => field.FieldType == typeof(T))
        .Select(field => (field.Name, (T)field.GetValue(null)!));

    /// <summary>Problems with the same description share it.</summary>
    private static string DescriptionOf(Response response) => string.Join(' ', response.Problems
        .Where(type => type.Description is not null)
        .GroupBy(type => type.Description, type => $"`{type.Name}`")
        .Select(names => $"{string.Join(", ", names)}: {names.Key}")
        .Prepend(response.Description)).Trim();

    private byte[] Write()
    {
        var components = new JsonObject
        {
            ["parameters"] = Components<Parameter>("parameters", typeof(Parameters), ParameterOf),
            ["headers"] = Components<Parameter>("headers", typeof(ResponseHeaders), HeaderOf),
            ["responses"] = Components<Response>("responses", typeof(Responses), ResponseOf),
            ["securitySchemes"] = new JsonObject
            {
                ["token"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" },
                ["password"] = new JsonObject { ["type"] = "http", ["scheme"] = "basic" },
                ["certificate"] = new JsonObject { ["type"] = "mutualTLS" },
            },
        };
        var document = new JsonObject
        {
            ["openapi"] = "3.1.1",
            ["info"] = new JsonObject
            {
                ["title"] = "ShardedKv.Actors",
                ["version"] = "1",
                ["summary"] = "A sharded, replicated key/value store.",
                ["description"] = Introduction,
            },
            ["servers"] = new JsonArray(
                new JsonObject { ["url"] = ".", ["description"] = "The node that served this document." }),
            ["security"] = JsonNode.Parse("""[{},{"token":[]},{"password":[]},{"certificate":[]}]"""),
            ["tags"] = Routes.All.Select(route => route.Tag).Distinct()
                .ToJsonArray(tag => new JsonObject { ["name"] = tag.Name, ["description"] = tag.Description }),
            ["paths"] = Routes.All.GroupBy(route => route.Path).ToJsonObject(
                path => path.Key, path => path.ToJsonObject(route => route.Method.ToLowerInvariant(), OperationOf)),
            ["components"] = components,
        };
        components["schemas"] = _schemas.Named;

        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions with { Indented = true, NewLine = "\n" }))
        {
            document.WriteTo(json);
        }

        text.Write("\n"u8);
        return text.ToArray();
    }

    /// <summary>Describes each field of a table once, so that routes can refer to it by the field's name.</summary>
    private JsonObject Components<T>(string section, Type table, Func<T, JsonObject> describe)
        where T : class
    {
        var described = new JsonObject();
        foreach (var (name, value) in FieldsOf<T>(table))
        {
            described[name] = describe(value);
            _references[value] = $"#/components/{section}/{name}";
        }

        return described;
    }

    private JsonObject Refer<T>(T value, Func<T, JsonObject> describe)
        where T : class =>
        _references.TryGetValue(value, out var reference) ? new() { ["$ref"] = reference } : describe(value);

    private JsonObject OperationOf(HttpRoute route) => new JsonObject
    {
        ["operationId"] = route.Id,
        ["tags"] = new JsonArray(route.Tag.Name),
        ["summary"] = route.Summary,
        ["description"] = route.Description,
        ["x-access"] = JsonNamingPolicy.KebabCaseLower.ConvertName(route.Rule.ToString()),
        ["parameters"] = route.Parameters.ToJsonArray(parameter => Refer(parameter, ParameterOf)),
        ["requestBody"] = route.Body is { } body ? BodyOf(body) : null,
        ["responses"] = route.Responses().ToJsonObject(one => $"{one.Status}", one => Refer(one, ResponseOf)),
    }.WithoutEmpty();

    private JsonObject ParameterOf(Parameter parameter) => new JsonObject
    {
        ["name"] = parameter.Name,
        ["in"] = parameter.Place.ToString().ToLowerInvariant(),
        ["required"] = parameter.IsRequired ? true : null,
        ["description"] = ReferenceEquals(parameter, Parameters.Op)
            ? $"{OperationNotes.OfPosted} {parameter.Description}"
            : parameter.Description,
        ["schema"] = _schemas.Of(parameter.Form),
        ["example"] = JsonNodes.Of(parameter.Example),
    }.WithoutEmpty();

    private JsonObject HeaderOf(Parameter header) => new JsonObject
    {
        ["description"] = header.Description,
        ["schema"] = _schemas.Of(header.Form),
        ["example"] = JsonNodes.Of(header.Example),
    }.WithoutEmpty();

    private JsonObject BodyOf(Content body) => new JsonObject
    {
        ["required"] = body.IsOptional ? null : true,
        ["description"] = body.Description,
        ["content"] = new JsonObject { [body.MediaType] = ContentOf(body) },
    }.WithoutEmpty();

    private JsonObject ResponseOf(Response response) => new JsonObject
    {
        ["description"] = DescriptionOf(response),
        ["x-problem-types"] = response.Problems.ToJsonArray(type => type.Name),
        ["headers"] = response.Headers.ToJsonObject(header => header.Name, header => Refer(header, HeaderOf)),
        ["content"] = response.Contents.ToJsonObject(content => content.MediaType, ContentOf),
    }.WithoutEmpty();

    private JsonObject ContentOf(Content content)
    {
        var schema = content.Document is { } document ? _schemas.Of(document) : _schemas.Of(content.Form!);
        schema["maxItems"] = content.ItemsMax;
        return new JsonObject
        {
            ["schema"] = schema.WithoutEmpty(),
            ["example"] = content is { Document: not null, Example: { } json } ? JsonNode.Parse(json) : content.Example,
            ["examples"] = content.Examples.ToJsonObject(
                example => example.Name,
                example => new JsonObject { ["summary"] = example.Summary, ["value"] = JsonNode.Parse(example.Json) }),
        }.WithoutEmpty();
    }
}
