using System.Buffers;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Http;

/// <summary>Which headers a user may add to every request.</summary>
internal static class ExtraHeaders
{
    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>These would change what a request means or how its answer is read.</summary>
    private static readonly HashSet<string> Reserved = new(StringComparer.OrdinalIgnoreCase)
    {
        "Accept", "Accept-Encoding", "Allow", "Expires", "Idempotency-Key", "If-Match", "If-None-Match", "If-Range",
        "Last-Event-ID", "Last-Modified", "Lock-Token", "Object", "Range", "Repr-Digest", "Session-Token",
        "Transfer-Encoding", "Write-Number",
    };

    /// <returns>Why the header cannot be sent, without its value, which may be a secret; null if it can.</returns>
    public static string? Fault(string name, string? value)
    {
        if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(NameCharacters))
        {
            return "A header's name must consist of letters, digits and punctuation such as '-', without spaces.";
        }

        if (Reserved.Contains(name) || name.StartsWith("Content-", StringComparison.OrdinalIgnoreCase))
        {
            return $"The header {QuotedText.Excerpt(name)} is set per request and cannot be added to all requests.";
        }

        return value is null || value.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? $"The value of the header {QuotedText.Excerpt(name)} must be one line of printable ASCII."
            : null;
    }
}
