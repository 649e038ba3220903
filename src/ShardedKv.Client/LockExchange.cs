using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>What is asked of a lock as HTTP has it, and its answer.</summary>
internal static class LockExchange
{
    /// <returns>Null: a request of another kind.</returns>
    public static NodeRequest? Of(KvRequest request) => request switch
    {
        AcquireLock acquire => Of("acquire", acquire.Key, acquire.Holder, acquire.For, acquire.Waits),
        RenewLock renew => Of("renew", renew.Key, renew.Holder, renew.For),
        ReleaseLock release => Of("release", release.Key, release.Holder),
        GetLock get => Of("get", get.Key, null),
        _ => null,
    };

    /// <returns>Null: the text is no answer to it.</returns>
    public static KvReply? Read(KvRequest request, ReadOnlyMemory<byte> text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            var root = document.RootElement;
            return root.GetProperty("held").GetBoolean() ? new LockHeld(TokenOf(root, "token"), ExpiresIn(root))
                : root.TryGetProperty("ahead", out var ahead) ? new LockTaken(TokenOf(root, "by"), ahead.GetInt32(), ExpiresIn(root))
                : root.TryGetProperty("released", out _) ? new LockReleased()
                : request is GetLock ? new NotFound()
                : new LockLost();
        }
        catch (Exception failure) when (BatchExchange.IsForeign(failure))
        {
            return null;
        }
    }

    private static NodeRequest Of(string op, Key name, LockHolder? holder, TimeSpan? lasts = null, bool waits = true)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("op", op);
            json.WriteString("lock64", Base64Url.EncodeToString(name.Span));
            if (holder is { } who)
            {
                json.WriteString("holder", who.ToString());
            }

            if (lasts is { } time)
            {
                json.WriteNumber("expiresAfterMs", (long)Math.Ceiling(time.TotalMilliseconds));
            }

            if (!waits)
            {
                json.WriteBoolean("wait", false);
            }

            json.WriteEndObject();
        }

        return new NodeRequest(HttpMethod.Post, "/v1/lock", text.WrittenMemory.ToArray());
    }

    private static TimeSpan ExpiresIn(JsonElement root) => TimeSpan.FromMilliseconds(root.GetProperty("expiresInMs").GetInt64());

    private static LockToken TokenOf(JsonElement root, string name) =>
        LockToken.TryParse(root.GetProperty(name).GetString(), out var token)
            ? token
            : throw new FormatException("The lock token in the response is invalid.");
}
