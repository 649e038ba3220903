using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using ShardedKv.Client.Http;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>Requests for many keys as HTTP has them, and their answers.</summary>
internal static class ManyExchange
{
    /// <returns>Null: a request of another kind.</returns>
    /// <exception cref="ArgumentException">A put has an id of its own.</exception>
    public static NodeRequest? Of(KvRequest request) => request switch
    {
        GetMany get => new NodeRequest(HttpMethod.Post, "/v1/get-many" + QueryOf(get.Tier), Write(get.Keys.IsDefault ? [] : get.Keys, static (json, key) => json.WriteString("key64", Base64Url.EncodeToString(key.Span)))) { IsRead = true, HasParts = true },
        PutMany put => new NodeRequest(HttpMethod.Post, "/v1/put-many", Write(put.Puts.IsDefault ? [] : put.Puts, Write)) { HasParts = true },
        _ => null,
    };

    /// <param name="refused">Makes a reply of a problem.</param>
    public static KvReply Read(KvRequest request, NodeAnswer.Answered answer, Func<KvRequest, ProblemDocument, KvReply> refused)
    {
        IReadOnlyList<KvRequest> each = request is GetMany get ? [.. get.Keys.Select(key => new Get(key))] : ((PutMany)request).Puts;
        if (BatchExchange.Read(each, answer.Body, refused) is { } replies)
        {
            return new ManyAnswered(replies) { Seen = KvExchange.SeenOf(answer) };
        }

        const string Foreign =
            "the response has no replies: it did not come from a node of this store, or a proxy changed it";
        return request.IsWrite ? new OutcomeUnknown(Foreign) : new Unavailable(Foreign);
    }

    private static string QueryOf(ReadTier tier) => KvExchange.TierOf(tier) is { Length: > 0 } text ? "?" + text[1..] : "";

    private static byte[] Write<T>(IEnumerable<T> each, Action<Utf8JsonWriter, T> write)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartArray();
            foreach (var one in each)
            {
                json.WriteStartObject();
                write(json, one);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        return text.WrittenSpan.ToArray();
    }

    private static void Write(Utf8JsonWriter json, Put put)
    {
        if (put is not { Id: null })
        {
            throw new ArgumentException(
                put is null ? "A put is null." : "A put in a PutMany cannot have its own id. Set it on the PutMany.",
                nameof(put));
        }

        if (put.Holding is not null)
        {
            throw new ArgumentException(
                "A put in a PutMany cannot have a lock token. Use a batch or a transaction to fence puts.", nameof(put));
        }

        json.WriteString("key64", Base64Url.EncodeToString(put.Key.Span));
        json.WriteString("value64", Base64Url.EncodeToString(put.Value.Span));
        if (put.ExpiresAfter is { } after)
        {
            json.WriteNumber("expiresAfterMs", (long)Math.Ceiling(after.TotalMilliseconds));
        }
    }
}
