using System.Buffers;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http;

/// <summary>What is asked of a lock as a JSON object, <c>{"op":"acquire","lock":"backup","holder":"job 17"}</c>, and its answer.</summary>
internal static class LockJson
{
    /// <summary>Room for the longest name there is, all of it escaped, and a holder's.</summary>
    public const int TextBytesMax = 64 * 1024;

    private const string Form =
        "a lock request must be an object such as {\"op\":\"acquire\",\"lock\":\"backup\",\"holder\":\"job 17\"}";
    private const string Ops = "acquire, renew, release and get";

    /// <param name="text">UTF-8.</param>
    /// <exception cref="FormatException">The text is no such request; says what is wrong.</exception>
    public static KvRequest Read(ReadOnlyMemory<byte> text) => JsonFields.Read(text, Form, static root =>
    {
        var fields = new JsonFields(root, "Request", 1);
        fields.MustBeObject();
        var op = fields.Text("op") ?? throw fields.Wrong($"has no op; the valid ops are {Ops}");
        var own = op switch
        {
            "acquire" => "holder expiresAfterMs wait",
            "renew" => "holder expiresAfterMs",
            "release" => "holder",
            "get" => "",
            _ => throw fields.Wrong($"has the unknown op '{Excerpt(op)}'; the valid ops are {Ops}"),
        };
        fields.MustHaveOnly(op, $"lock lock64 {own}".Split(' ', StringSplitOptions.RemoveEmptyEntries), "op");
        var name = fields.KeyOf(fields.Bytes("lock") ?? throw fields.Wrong("has no lock; set it to the lock's name"));
        if (op == "get")
        {
            return new GetLock(name);
        }

        var holder = LockHolder.FromText(fields.Text("holder") is { Length: > 0 } who
            ? who
            : throw fields.Wrong("has no holder; set it to a string that no other client of the lock uses"));
        var lasts = fields.ExpiresAfter() ?? KvStoreLocks.Usual;
        return op switch
        {
            "acquire" => new AcquireLock(name, holder, lasts) { Waits = fields.Flag("wait") ?? true },
            "renew" => new RenewLock(name, holder, lasts),
            _ => (KvRequest)new ReleaseLock(name, holder),
        };
    });

    /// <returns>Null: the reply is a failure.</returns>
    public static ReadOnlyMemory<byte>? Write(KvReply reply)
    {
        if (reply is not (LockHeld or LockTaken or LockLost or LockReleased or NotFound))
        {
            return null;
        }

        var text = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions))
        {
            json.WriteStartObject();
            json.WriteBoolean("held", reply is LockHeld);
            switch (reply)
            {
                case LockHeld held:
                    json.WriteString("token", held.Token.ToString());
                    json.WriteNumber("expiresInMs", (long)held.ExpiresIn.TotalMilliseconds);
                    break;
                case LockTaken taken:
                    json.WriteNumber("ahead", taken.Ahead);
                    json.WriteString("by", taken.By.ToString());
                    json.WriteNumber("expiresInMs", (long)taken.ExpiresIn.TotalMilliseconds);
                    break;
                case LockReleased:
                    json.WriteBoolean("released", true);
                    break;
            }

            json.WriteEndObject();
        }

        text.Write("\n"u8);
        return text.WrittenMemory;
    }
}
