using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Http.Json;
using ShardedKv.Raft;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http;

/// <summary>What is asked of the controller, as the body of a request: <c>{"groups":[["n1","n2","n3"]]}</c> or <c>{"count":2,"replicas":3}</c> for join,
/// <c>{"groups":[1,2]}</c> for leave, <c>{"shard":7,"group":2}</c> for move, <c>{"nodes":["n4"]}</c> for drain,
/// <c>{"operation":"{id}"}</c> for cancel.</summary>
internal static class OperationBodyJson
{
    // Nothing that is taken is deeper than 3.
    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = 8, AllowDuplicateProperties = false };

    private static ContractJsonContext Types => ContractJson.Types;

    /// <summary>"join", "leave", "move", "drain" or "cancel".</summary>
    public static string KindOf(OperationBody body) => body switch
    {
        Join or JoinAuto => "join",
        Leave => "leave",
        Move => "move",
        Drain => "drain",
        Cancel => "cancel",
        _ => throw new ArgumentOutOfRangeException(nameof(body), body, "Unknown kind of operation."),
    };

    public static byte[] Write(OperationBody body) => body switch
    {
        Join join => ContractJson.Write(new() { Groups = [.. join.Groups.Select(NamesOf)] }, Types.JoinDocument),
        JoinAuto join =>
            ContractJson.Write(new() { Count = join.Groups, Replicas = join.Replicas }, Types.JoinDocument),
        Leave leave =>
            ContractJson.Write(new() { Groups = [.. leave.Groups.Select(group => group.Value)] }, Types.LeaveDocument),
        Move move => ContractJson.Write(new() { Shard = move.Shard.Value, Group = move.To.Value }, Types.MoveDocument),
        Drain drain => ContractJson.Write(new() { Nodes = NamesOf(drain.Nodes) }, Types.DrainDocument),
        Cancel cancel => ContractJson.Write(new() { Operation = cancel.Operation.ToString() }, Types.CancelDocument),
        _ => throw new ArgumentOutOfRangeException(nameof(body), body, "Unknown kind of operation."),
    };

    /// <param name="kind">As <see cref="KindOf"/> names it.</param>
    /// <exception cref="FormatException">The text is no such body; says what is wrong with it.</exception>
    public static OperationBody Read(string kind, ReadOnlyMemory<byte> text)
    {
        if (text.IsEmpty)
        {
            throw new FormatException("The body is missing.");
        }

        try
        {
            using var document = JsonDocument.Parse(text, Strict);
            var root = document.RootElement;
            if (root.ValueKind != JsonValueKind.Object)
            {
                throw new FormatException("The body is not a JSON object.");
            }

            return kind switch
            {
                "join" => ReadJoin(root),
                "leave" => ReadLeave(root),
                "move" => ReadMove(root),
                "drain" => ReadDrain(root),
                "cancel" => ReadCancel(root),
                _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Unknown kind of operation."),
            };
        }
        catch (JsonException failure)
        {
            throw new FormatException($"The body is not JSON: {Excerpt(failure.Message, QuotationCharactersMax)}", failure);
        }
        catch (InvalidOperationException failure)
        {
            throw new FormatException(
                "The body has a string with an unpaired surrogate, which is not valid Unicode.", failure);
        }
    }

    private static string[] NamesOf(ImmutableArray<NodeName> nodes) => [.. nodes.Select(node => node.Value)];

    private static OperationBody ReadJoin(JsonElement root)
    {
        const string Forms = "join takes either groups, such as {\"groups\":[[\"n1\",\"n2\",\"n3\"]]}, or count and replicas, such as {\"count\":2,\"replicas\":3}";
        RefuseOthers(root, Forms, Types.JoinDocument);
        var named = root.TryGetProperty("groups", out var groups);
        var counted = root.TryGetProperty("count", out var count) | root.TryGetProperty("replicas", out var replicas);
        if (named && !counted)
        {
            return new Join([.. Items(groups, "groups", Forms).Select(nodes => Nodes(nodes, "a group", Forms))]);
        }

        return counted && !named
            ? new JoinAuto(Number(count, "count", 1, Forms), Number(replicas, "replicas", 1, Forms))
            : throw new FormatException(
                named ? $"The two forms cannot be combined: {Forms}." : $"Required fields are missing: {Forms}.");
    }

    private static ImmutableArray<NodeName> Nodes(JsonElement nodes, string name, string forms) =>
    [
        .. Items(nodes, name, forms).Select(node => node.ValueKind == JsonValueKind.String && node.GetString() is { Length: > 0 } text
            ? new NodeName(text)
            : throw new FormatException(
                $"A node must be given by its name, not {Excerpt(node.GetRawText())}: {forms}.")),
    ];

    private static Leave ReadLeave(JsonElement root)
    {
        const string Form = "leave takes groups, such as {\"groups\":[1,2]}";
        RefuseOthers(root, Form, Types.LeaveDocument);
        return root.TryGetProperty("groups", out var groups)
            ? new Leave([.. Items(groups, "groups", Form).Select(group => new GroupId(Number(group, "a group", 0, Form)))])
            : throw new FormatException($"groups is missing: {Form}.");
    }

    private static Move ReadMove(JsonElement root)
    {
        const string Form = "move takes shard and group, such as {\"shard\":7,\"group\":2}";
        RefuseOthers(root, Form, Types.MoveDocument);
        root.TryGetProperty("shard", out var shard);
        root.TryGetProperty("group", out var group);
        return new Move(new ShardId(Number(shard, "shard", 0, Form)), new GroupId(Number(group, "group", 0, Form)));
    }

    private static Drain ReadDrain(JsonElement root)
    {
        const string Form = "drain takes nodes, such as {\"nodes\":[\"n4\"]}";
        RefuseOthers(root, Form, Types.DrainDocument);
        return root.TryGetProperty("nodes", out var nodes) ? new Drain(Nodes(nodes, "nodes", Form)) : throw new FormatException($"nodes is missing: {Form}.");
    }

    private static Cancel ReadCancel(JsonElement root)
    {
        const string Form = "cancel takes operation, the id of a pending change as /v1/controller/operations lists it";
        RefuseOthers(root, Form, Types.CancelDocument);
        if (!root.TryGetProperty("operation", out var operation))
        {
            throw new FormatException($"operation is missing: {Form}.");
        }

        return operation.ValueKind == JsonValueKind.String && Guid.TryParseExact(operation.GetString(), "n", out var id)
            ? new Cancel(new RequestId(id))
            : throw new FormatException(
                $"operation must be 32 hexadecimal digits, not {Excerpt(operation.GetRawText())}: {Form}.");
    }

    private static void RefuseOthers(JsonElement root, string forms, JsonTypeInfo type)
    {
        foreach (var field in root.EnumerateObject())
        {
            if (!type.Properties.Any(member => member.Name == field.Name))
            {
                throw new FormatException($"The field '{Excerpt(field.Name)}' is unknown: {forms}.");
            }
        }
    }

    private static JsonElement.ArrayEnumerator Items(JsonElement list, string name, string forms) => list.ValueKind == JsonValueKind.Array
        ? list.EnumerateArray()
        : throw new FormatException($"{name} must be a list, not {Excerpt(list.GetRawText())}: {forms}.");

    /// <param name="element">Undefined when the field is not there.</param>
    private static int Number(JsonElement element, string name, int min, string forms) => element.ValueKind switch
    {
        JsonValueKind.Undefined => throw new FormatException($"{name} is missing: {forms}."),
        JsonValueKind.Number when element.TryGetInt32(out var number) && number >= min => number,
        _ => throw new FormatException(
            $"{name} must be an integer from {min} to {int.MaxValue}, not {Excerpt(element.GetRawText())}: {forms}."),
    };
}
