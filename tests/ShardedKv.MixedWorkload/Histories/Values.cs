using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.MixedWorkload.Histories;

/// <summary>Values as text, one character a byte. A large value and its head have the same short text.</summary>
internal static class Values
{
    private const string LargePrefix = "large:";

    public static string Text(ReadOnlyMemory<byte> value) => ObjectHead.Of(value) switch
    {
        { } head => Large(head.Length, head.Sha256.Span),
        null when value.Length > KvStoreObjects.PartBytes => Large(value.Length, SHA256.HashData(value.Span)),
        null => Encoding.Latin1.GetString(value.Span),
    };

    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static bool IsLarge(string? text) => text?.StartsWith(LargePrefix, StringComparison.Ordinal) == true;

    /// <summary>The length of the value that the text stands for.</summary>
    public static long Length(string text) =>
        IsLarge(text) ? long.Parse(text.Split(':')[1], CultureInfo.InvariantCulture) : text.Length;

    /// <summary>Keeps the content of large values out of the history.</summary>
    public static KvRequest Shorten(KvRequest request) => request switch
    {
        Put put => put with { Value = Bytes(Text(put.Value)) },
        CompareAndSet set => set with { Value = Bytes(Text(set.Value)) },
        _ => request,
    };

    public static KvReply Shorten(KvReply reply) =>
        reply is Found found ? found with { Value = Bytes(Text(found.Value)) } : reply;

    private static string Large(long length, ReadOnlySpan<byte> sha256) =>
        $"{LargePrefix}{length}:{Convert.ToHexStringLower(sha256[..8])}";
}
