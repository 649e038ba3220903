using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Http;

/// <summary>A batch as a JSON list of operations, <c>{"op":"put","key":"owner","value":"dave"}</c>, and its replies as a list of the same length. What is no UTF-8 text stands in base64url,
/// under <c>key64</c> and <c>value64</c>.</summary>
internal static class BatchJson
{
    /// <summary>Of the list: room for a batch of the greatest size with all of its bytes in base64url, or most of them escaped.</summary>
    public const int TextBytesMax = 4 * Batch.BytesMax;

    private const string Form =
        "a batch must be a list such as "
        + "[{\"op\":\"put\",\"key\":\"owner\",\"value\":\"dave\"},{\"op\":\"get\",\"key\":\"owner\"}]";

    /// <param name="text">UTF-8.</param>
    /// <exception cref="FormatException">The text is no batch; says what is wrong with which operation.</exception>
    public static Batch Read(ReadOnlyMemory<byte> text) =>
        new(JsonFields.ReadList(text, Form, "Operation", KeyOperationJson.Read));

    /// <summary>The replies as a list, each on a line of its own.</summary>
    public static byte[] Write(BatchDone done) => RepliesJson.Write(done.Replies, isIdentified: false).ToArray();
}
