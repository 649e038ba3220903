using System.Security.Cryptography;
using Microsoft.Extensions.Primitives;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>
/// The headers of RFC 9530. <c>Repr-Digest</c> covers a whole value, whatever part of it a message has, and
/// <c>Content-Digest</c> covers the message's body. Algorithms other than SHA-256 are ignored, as the RFC allows.
/// </summary>
internal static class DigestHeader
{
    private const string Algorithm = "sha-256";

    public static string Of(ReadOnlyMemory<byte> sha256) => $"{Algorithm}=:{Convert.ToBase64String(sha256.Span)}:";

    /// <returns>Null: the header has no SHA-256.</returns>
    public static ReadOnlyMemory<byte>? Read(StringValues header) =>
        TryRead(header, out var sha256) && sha256 is not null ? sha256 : default(ReadOnlyMemory<byte>?);

    /// <returns>False: the header names SHA-256, but has no single value of it that can be read.</returns>
    public static bool IsReadable(StringValues header) => TryRead(header, out _);

    /// <summary>Compares a whole body with the digests that its request has.</summary>
    /// <returns>Null: it has none, or the right ones.</returns>
    public static Problem? Check(Exchange exchange, ReadOnlySpan<byte> body) =>
        Check(exchange.ReprDigest, body) ?? Check(exchange.ContentDigest, body);

    private static Problem? Check(StringValues header, ReadOnlySpan<byte> body)
    {
        if (Read(header) is not { } expected)
        {
            return null;
        }

        var arrived = SHA256.HashData(body);
        return expected.Span.SequenceEqual(arrived) ? null : RequestProblems.WrongDigest(arrived, expected.Span);
    }

    private static bool TryRead(StringValues header, out byte[]? sha256)
    {
        sha256 = null;
        if (header.Count == 0)
        {
            return true;
        }

        foreach (var member in header.ToString().Split(',', StringSplitOptions.TrimEntries))
        {
            var pair = member.Split(';')[0].Split('=', 2, StringSplitOptions.TrimEntries);
            if (!pair[0].Equals(Algorithm, StringComparison.OrdinalIgnoreCase))
            {
                continue;
            }

            if (pair is not [_, [':', .. var base64, ':']] || Decode(base64) is not { } read
                || (sha256 is not null && !sha256.AsSpan().SequenceEqual(read)))
            {
                return false;
            }

            sha256 = read;
        }

        return true;
    }

    /// <summary>The padding may be missing (RFC 8941 §4.2.7).</summary>
    private static byte[]? Decode(string base64)
    {
        var bytes = new byte[SHA256.HashSizeInBytes];
        var isRead = Convert.TryFromBase64String(base64.TrimEnd('=') + "=", bytes, out var length);
        return isRead && length == bytes.Length ? bytes : null;
    }
}
