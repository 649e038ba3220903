using System.Buffers;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Converts the changes that a watch reports to and from JSON.</summary>
internal static class WatchJson
{
    private static readonly Dictionary<ChangeKind, string> Words = new()
    {
        [ChangeKind.Put] = "put",
        [ChangeKind.Deleted] = "deleted",
        [ChangeKind.Expired] = "expired",
    };

    private static readonly Dictionary<string, ChangeKind> Kinds =
        Words.ToDictionary(word => word.Value, word => word.Key, StringComparer.Ordinal);

    /// <summary>The response to a long poll.</summary>
    public static ReadOnlyMemory<byte> Write(Watched news, bool hasValues)
    {
        var text = new ArrayBufferWriter<byte>(1024);
        var document = new ChangesDocument
        {
            Next = news.Next.ToText(),
            Changes = news.Changes.Select(change => DocumentOf(change, hasValues, null)),
        };
        ContractJson.Append(text, document, ContractJson.Types.ChangesDocument);
        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    /// <param name="next">The token that resumes after this change; null to leave it out.</param>
    public static void Write(Utf8JsonWriter json, in KeyChange change, bool hasValues, SessionToken? next = null) =>
        JsonSerializer.Serialize(json, DocumentOf(change, hasValues, next), ContractJson.Types.ChangeDocument);

    /// <returns>Null if the text is not the response to a long poll.</returns>
    public static Watched? Read(ReadOnlyMemory<byte> text) => ContractJson.TryRead(
        text,
        ContractJson.Types.ChangesDocument,
        static document => SessionToken.TryParse(document.Next, out var next)
            ? new Watched([.. document.Changes.Select(change => ChangeOf(change, next))], next)
            : null);

    private static ChangeDocument DocumentOf(in KeyChange change, bool hasValues, SessionToken? next)
    {
        var document = new ChangeDocument
        {
            Kind = Words[change.Kind],
            Revision = change.Revision.Value,
            Shard = change.At.Shard.Value,
            Next = next?.ToText(),
        };
        (document.Key, document.Key64) = BytesJson.Split(change.Key.Memory);
        if (hasValues && change.Value is { } value)
        {
            (document.Value, document.Value64) = BytesJson.Split(value);
            document.LargeBytes = ObjectHead.Of(value)?.Length;
        }

        return document;
    }

    private static KeyChange ChangeOf(ChangeDocument? change, SessionToken next)
    {
        if (change is null || !Kinds.TryGetValue(change.Kind, out var kind)
            || BytesJson.KeyOf(change.Key, change.Key64) is not { } key)
        {
            throw new FormatException("A change in the response has no key, or is of an unknown kind.");
        }

        var at = new ShardMark(new ShardId(change.Shard), new Revision(change.Revision), next.Cluster);
        return new KeyChange(kind, key, BytesJson.Join(change.Value, change.Value64), at);
    }
}
