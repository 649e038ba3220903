using System.Text.Json.Nodes;

namespace ShardedKv.Node.OpenApi;

/// <summary>Short forms for building the OpenAPI document.</summary>
internal static class JsonNodes
{
    public static JsonArray ToJsonArray<T>(this IEnumerable<T> items, Func<T, JsonNode?> value) =>
        [.. items.Select(value)];

    public static JsonObject ToJsonObject<T>(
        this IEnumerable<T> items, Func<T, string> name, Func<T, JsonNode?> value) =>
        new(items.Select(item => KeyValuePair.Create(name(item), value(item))));

    /// <summary>Removes the members that are null, an empty list or an empty object.</summary>
    public static JsonObject WithoutEmpty(this JsonObject node)
    {
        var empty = node.Where(member => member.Value is null or JsonArray { Count: 0 } or JsonObject { Count: 0 });
        foreach (var (name, _) in empty.ToArray())
        {
            node.Remove(name);
        }

        return node;
    }

    /// <summary>An example, a limit or a default.</summary>
    public static JsonNode? Of(object? constant) => constant switch
    {
        null => null,
        string text => text,
        bool flag => flag,
        int number => number,
        long number => number,
        _ => throw new ArgumentException($"A {constant.GetType().Name} is not a JSON constant.", nameof(constant)),
    };
}
