using Microsoft.Extensions.Primitives;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The header <c>Repr-Digest</c> (RFC 9530): the SHA-256 of a whole value, whatever part of it a message has.</summary>
internal static class DigestHeader
{
    private const string Algorithm = "sha-256=:";
    private const int ShaBytes = 32;

    public static string Of(ReadOnlyMemory<byte> sha256) => $"{Algorithm}{Convert.ToBase64String(sha256.Span)}:";

    /// <returns>Null: it has none of that algorithm, which is no fault.</returns>
    public static ReadOnlyMemory<byte>? Read(StringValues header)
    {
        var text = header.ToString();
        var begin = text.IndexOf(Algorithm, StringComparison.OrdinalIgnoreCase);
        var end = begin < 0 ? -1 : text.IndexOf(':', begin + Algorithm.Length);
        var sha = new byte[ShaBytes];
        return end > 0 && Convert.TryFromBase64String(text[(begin + Algorithm.Length)..end], sha, out var length) && length == ShaBytes ? sha : default(ReadOnlyMemory<byte>?);
    }
}
