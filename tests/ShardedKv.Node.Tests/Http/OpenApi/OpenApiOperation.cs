using System.Collections.Immutable;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <param name="Path">With names in braces.</param>
internal sealed record OpenApiOperation(string Path, string Method, JsonObject Said, ImmutableArray<OpenApiParameter> Parameters)
{
    public string Id => (string)Said["operationId"]!;

    public IEnumerable<OpenApiParameter> Query => Parameters.Where(parameter => parameter.In == "query");

    /// <summary>A body for each example that the document has of one.</summary>
    public IEnumerable<JsonNode> Examples
    {
        get
        {
            var json = Said["requestBody"]?["content"]?["application/json"];
            return json?["examples"] is JsonObject several ? several.Select(one => one.Value!["value"]!) : json?["example"] is { } single ? [single] : [];
        }
    }

    public bool Takes(string path) => Regex.IsMatch(path, $"^{Regex.Replace(Regex.Escape(Path), @"\\\{\w+}", ".*")}$", RegexOptions.Singleline);

    /// <summary>What to ask for, with the document's examples for what has to be there.</summary>
    /// <param name="given">More of the query, or other values in it.</param>
    public string Target(params (string Name, string Value)[] given)
    {
        var path = Parameters.Where(parameter => parameter.In == "path")
            .Aggregate(Path, (path, parameter) => path.Replace($"{{{parameter.Name}}}", Uri.EscapeDataString(parameter.Example), StringComparison.Ordinal));
        var query = Query.Where(parameter => parameter.IsRequired && given.All(other => other.Name != parameter.Name)).Select(parameter => (parameter.Name, Value: parameter.Example))
            .Concat(given).Select(pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value)}").ToArray();
        return query.Length == 0 ? path : $"{path}?{string.Join('&', query)}";
    }
}

/// <summary>In a request's path, query or head.</summary>
internal sealed class OpenApiParameter(JsonObject said)
{
    public string Name => (string)said["name"]!;

    public string In => (string)said["in"]!;

    public bool IsRequired => (bool?)said["required"] == true;

    /// <summary>Empty: any are taken.</summary>
    public ImmutableArray<string> Values => [.. said["schema"]!["enum"]?.AsArray().Select(value => (string)value!) ?? []];

    /// <summary>Empty: the document has none.</summary>
    public string Example => said["example"]?.ToString() ?? Values.FirstOrDefault("");
}
