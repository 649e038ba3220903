using System.Text.Json;
using System.Text.Json.Nodes;

namespace ShardedKv.Core.Collections;

/// <summary>Lets a lookup decide whether it finds a value that the program cannot read. Otherwise one mistyped value
/// that waits to be indexed would fail every lookup in its collection.</summary>
internal static class UnreadableValues
{
    private const int MembersMax = 16;

    /// <summary>Computes a value's fields, if need be without the JSON members that cannot be read.</summary>
    /// <exception cref="KvValueException">That does not help either.</exception>
    public static IndexFields FieldsOf(StoredValue value, Func<StoredValue, IndexFields> compute)
    {
        KvValueException? first = null;
        for (var removed = 0; ; removed++)
        {
            try
            {
                return compute(value);
            }
            catch (KvValueException failure)
            {
                first ??= failure;
                value = removed < MembersMax && failure.InnerException?.InnerException is JsonException { Path: { } path }
                    && Without(value.Payload, path) is { } rest
                    ? value with { Payload = rest }
                    : throw first;
            }
        }
    }

    /// <returns>Null if the payload is no JSON, or has no such member.</returns>
    private static byte[]? Without(ReadOnlyMemory<byte> payload, string path)
    {
        try
        {
            var root = JsonNode.Parse(payload.Span, documentOptions: new() { AllowDuplicateProperties = false });
            var wrong = Below(root).FirstOrDefault(node => node.GetPath() == path);
            var isRemoved = wrong?.Parent is JsonObject members
                ? members.Remove(wrong.GetPropertyName())
                : wrong?.Parent?.AsArray().Remove(wrong) == true;
            return isRemoved ? System.Text.Encoding.UTF8.GetBytes(root!.ToJsonString()) : null;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static IEnumerable<JsonNode> Below(JsonNode? node) =>
        ((node as JsonObject)?.Select(member => member.Value) ?? node as JsonArray ?? [])
            .OfType<JsonNode>().SelectMany(child => Below(child).Prepend(child));
}
