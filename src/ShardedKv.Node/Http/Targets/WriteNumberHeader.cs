using System.Globalization;
using Microsoft.Extensions.Primitives;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The header <c>Write-Number</c>: the client's session, the write's number in it, and up to which number the client has its answers.</summary>
/// <remarks>It changes nothing of what the Idempotency-Key means, so a node that does not know it yet may pass over it.</remarks>
internal static class WriteNumberHeader
{
    /// <returns>Null when the request is good.</returns>
    /// <param name="number">Null when the request has none.</param>
    public static Problem? Read(StringValues header, bool hasKey, out WriteNumber? number)
    {
        number = null;
        if (header.Count == 0)
        {
            return null;
        }

        var text = header.ToString();
        Span<Range> parts = stackalloc Range[4];
        if (header.Count > 1 || !hasKey || text.AsSpan().Split(parts, ';') != 3
            || !Guid.TryParseExact(text[parts[0]], "n", out var client) || !TryRead(text[parts[1]], out var value) || !TryRead(text[parts[2]], out var done) || done >= value)
        {
            return RequestProblems.MalformedWriteNumber;
        }

        number = new WriteNumber(client, value, done);
        return null;
    }

    private static bool TryRead(string digits, out long number) => long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
