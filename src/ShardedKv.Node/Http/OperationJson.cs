using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Http;

/// <summary>The documents as JSON.</summary>
internal static class OperationJson
{
    /// <summary>Reasons are sentences for people.</summary>
    private static readonly OperationJsonContext _readable =
        new(new JsonSerializerOptions(OperationJsonContext.Default.Options) { Encoder = ReadableJson.WriterOptions.Encoder });

    /// <summary>The answer to whoever asked for it, once it is done.</summary>
    public static byte[] Done(RequestId id, ConfigNumber number) => Done(id, number, warning: null);

    internal static byte[] Done(RequestId id, ConfigNumber number, string? warning) =>
        Write(new OperationDocument(id.ToString(), Number: number.Value) { Warning = warning });

    /// <summary>The answer to whoever asked for it and waited as long as it was willing to.</summary>
    public static byte[] Pending(RequestId id) => Pending(id, waitingFor: null);

    internal static byte[] Pending(RequestId id, string? waitingFor) =>
        Write(new OperationDocument(id.ToString(), State: "pending") { WaitingFor = waitingFor });

    public static OperationDocument Of(Operation operation)
    {
        var asked = JsonElement.Parse(OperationBodyJson.Write(operation.Body));
        var document = new OperationDocument(operation.Id.ToString(), OperationBodyJson.KindOf(operation.Body), Asked: asked)
        {
            Reason = operation.Body is Drain { Retirement: not null }
                ? OperationText.Of(operation.Body)
                : (operation.Body as Move)?.Reason,
        };
        return operation.Outcome switch
        {
            OperationPending => document with { State = "pending" },
            OperationDone done => document with { State = "done", Number = done.Number.Value },
            OperationRefused refused => document with { State = "refused", Reason = refused.Reason },
            _ => throw new ArgumentOutOfRangeException(nameof(operation), operation.Outcome, "Unknown outcome."),
        };
    }

    public static byte[] Write(OperationDocument document) =>
        ReadableJson.SafeInPages(JsonSerializer.SerializeToUtf8Bytes(document, _readable.OperationDocument)).ToArray();

    public static byte[] Write(OperationsDocument document) =>
        ReadableJson.SafeInPages(JsonSerializer.SerializeToUtf8Bytes(document, _readable.OperationsDocument)).ToArray();

    /// <exception cref="JsonException">The text is no such document.</exception>
    public static OperationDocument Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, OperationJsonContext.Default.OperationDocument) ?? throw new JsonException("The document is null.");

    /// <exception cref="JsonException">The text is no such document.</exception>
    public static OperationsDocument ReadAll(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, OperationJsonContext.Default.OperationsDocument) ?? throw new JsonException("The document is null.");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(OperationDocument))]
[JsonSerializable(typeof(OperationsDocument))]
internal sealed partial class OperationJsonContext : JsonSerializerContext;
