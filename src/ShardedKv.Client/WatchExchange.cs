using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>A watch as HTTP has it, one answer at a time.</summary>
internal static class WatchExchange
{
    public static NodeRequest Of(Watch watch)
    {
        var target = $"/v1/watch?from64={TextOf(watch.Range.From)}&to64={TextOf(watch.Range.To)}";

        // A header has room for the longest token there is, and a request's line has not.
        return new NodeRequest(HttpMethod.Get, target).With("Accept", "application/json").With("Last-Event-ID", watch.From?.ToText());
    }

    /// <returns>Null: this is no answer to a watch.</returns>
    public static Watched? Read(ReadOnlyMemory<byte> text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return SessionToken.TryParse(document.RootElement.GetProperty("next").GetString()!, out var next)
                ? new Watched([.. document.RootElement.GetProperty("changes").EnumerateArray().Select(change => Read(change, next))], next)
                : null;
        }
        catch (Exception foreign) when (foreign is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or KeyBoundsException)
        {
            return null;
        }
    }

    private static KeyChange Read(JsonElement change, SessionToken next)
    {
        var kind = change.GetProperty("kind").GetString() switch
        {
            "put" => ChangeKind.Put,
            "deleted" => ChangeKind.Deleted,
            "expired" => ChangeKind.Expired,
            var other => throw new FormatException($"'{other}' is not a known kind of change."),
        };
        var at = new ShardMark(new ShardId(change.GetProperty("shard").GetInt32()), new Revision(change.GetProperty("revision").GetInt64()), next.Cluster);
        var key = BytesOf(change, "key") ?? throw new FormatException("A change in the response has no key.");
        return new KeyChange(kind, Key.Of(key), BytesOf(change, "value"), at);
    }

    /// <returns>Null: there are none.</returns>
    private static ReadOnlyMemory<byte>? BytesOf(JsonElement change, string name) =>
        change.TryGetProperty(name, out var text) ? Encoding.UTF8.GetBytes(text.GetString()!)
        : change.TryGetProperty(name + "64", out var bytes) ? Base64Url.DecodeFromChars(bytes.GetString())
        : default(ReadOnlyMemory<byte>?);

    private static string TextOf(Key? key) => key is { } given ? Base64Url.EncodeToString(given.Span) : "";
}
