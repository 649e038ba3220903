using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("EntityCall", "A request of the Akka.Persistence plugin.", IsClosed = true)]
internal sealed class EntityCallDocument
{
    [Field(
        "`write` stores events and snapshots. `recover` reads a snapshot and the events after it.",
        Words = [EntityJson.WriteWord, EntityJson.RecoverWord])]
    [JsonRequired]
    public string Op { get; set; } = "";

    [Field("The key that names a partition of a journal, in base64url.")]
    [JsonRequired]
    public Base64Bytes? Key64 { get; set; }

    [Field("The request in the plugin's format, in base64url.")]
    [JsonRequired]
    public Base64Bytes? Content64 { get; set; }
}

[Document("EntityAnswer", "The reply to a request of the Akka.Persistence plugin.")]
internal sealed class EntityAnswerDocument
{
    [Field("The reply in the plugin's format, in base64url.")]
    [JsonRequired]
    public Base64Bytes Content64 { get; set; } = new(default);
}
