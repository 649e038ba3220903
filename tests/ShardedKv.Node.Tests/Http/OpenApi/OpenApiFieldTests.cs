using System.Text;
using System.Text.Json.Nodes;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <summary>The JSON of requests has the fields that its schemas have: the fields of all schemas are tried in each.</summary>
public sealed class OpenApiFieldTests
{
    private static readonly Dictionary<string, Action<ReadOnlyMemory<byte>>> Readers = new(StringComparer.Ordinal)
    {
        ["batch"] = text => BatchJson.Read(text),
        ["keys"] = text => ManyJson.ReadKeys(text),
        ["puts"] = text => ManyJson.ReadPuts(text),
        ["transaction"] = text => TransactionJson.Read(text),
        ["lock"] = text => LockJson.Read(text),
        ["join"] = text => OperationBodyJson.Read("join", text),
        ["leave"] = text => OperationBodyJson.Read("leave", text),
        ["move"] = text => OperationBodyJson.Read("move", text),
        ["drain"] = text => OperationBodyJson.Read("drain", text),
        ["cancel"] = text => OperationBodyJson.Read("cancel", text),
    };

    private static readonly string[] Words =
    [
        .. OpenApiDocument.Objects.SelectMany(one => one["properties"] as JsonObject ?? []).Select(field => field.Key)
            .Union(["acquire", "renew", "release", "other"])
            .Union(RequestTypes.Operations.Select(type => type.Name)),
    ];

    [Theory]
    [InlineData("GetOperation", "batch", "[{*,'op':'get'}]"), InlineData("PutOperation", "batch", "[{*,'op':'put'}]"), InlineData("DeleteOperation", "batch", "[{*,'op':'delete'}]")]
    [InlineData("AppendOperation", "batch", "[{*,'op':'append'}]"), InlineData("PutHashOperation", "batch", "[{*,'op':'puthash'}]")]
    [InlineData("IncrementOperation", "batch", "[{*,'op':'increment'}]"), InlineData("ExpireOperation", "batch", "[{*,'op':'expire'}]")]
    [InlineData("OverwriteOperation", "batch", "[{*,'op':'overwrite'}]")]
    [InlineData("GetAndDeleteOperation", "batch", "[{*,'op':'get-and-delete'}]")]
    [InlineData("KeyOfBytes", "keys", "[{*}]"), InlineData("Put", "puts", "[{*}]"), InlineData("Transaction", "transaction", "{*}"), InlineData("Comparison", "transaction", "{'if':[{*}]}")]
    [InlineData("LockRequest", "lock", "{*,'op':'acquire'}")]
    [InlineData("Join", "join", "{*}"), InlineData("Leave", "leave", "{*}"), InlineData("Move", "move", "{*}"), InlineData("Drain", "drain", "{*}")]
    [InlineData("Cancel", "cancel", "{*}")]
    public void Every_field_that_is_taken_is_described(string schema, string reader, string form)
    {
        var said = OpenApiDocument.Root["components"]!["schemas"]![schema]!;
        var described = (said["oneOf"]?.AsArray() ?? [said.DeepClone()]).SelectMany(one => one!["properties"]!.AsObject()).Select(field => field.Key).Where(field => field != "op");

        var taken = Words.Where(word => word != "op" && !Fault(reader, form.Replace("*", $"'{word}':0", StringComparison.Ordinal)).Contains($"'{word}'", StringComparison.Ordinal));

        Assert.Equal(described.Order(), taken.Order());
    }

    [Theory]
    [InlineData("batch", "[{'op':'*'}]"), InlineData("lock", "{'op':'*'}")]
    public void Every_operation_that_is_taken_is_described(string reader, string form)
    {
        var schemas = OpenApiDocument.Root["components"]!["schemas"]!;
        var described = reader == "lock" ? schemas["LockRequest"]!["properties"]!["op"]!["enum"]!.AsArray().Select(op => (string)op!)
            : schemas["Operation"]!["discriminator"]!["mapping"]!.AsObject().Select(op => op.Key);

        var taken = Words.Where(word => !Fault(reader, form.Replace("*", word, StringComparison.Ordinal)).Contains($"'{word}'", StringComparison.Ordinal));

        Assert.Equal(described.Order(), taken.Order());
    }

    /// <returns>Empty: there is none.</returns>
    private static string Fault(string reader, string json)
    {
        try
        {
            Readers[reader](Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
            return "";
        }
        catch (FormatException fault)
        {
            return fault.Message;
        }
    }
}
