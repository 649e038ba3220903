using Microsoft.Extensions.Primitives;
using ShardedKv.Core.Meta;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The header <c>Idempotency-Key</c>: the same text is the same request, whichever node it is sent to. In quotes it is a string as structured fields
/// have it (RFC 9651 §3.3.3), whose text is what stands between them.</summary>
/// <remarks>The id is made from the key's text alone, so nodes need not tell each other of keys. With the body in it a mistaken second body would be a second
/// operation, and no error.</remarks>
internal static class IdempotencyKey
{
    private static readonly int CharactersMax = Parameters.IdempotencyKey.Form.LengthMax!.Value;

    /// <returns>Null when the request is good.</returns>
    /// <param name="id">Made from the key; null when the request has none.</param>
    public static Problem? Read(StringValues header, out RequestId? id)
    {
        id = null;
        if (header.Count == 0)
        {
            return null;
        }

        var text = header.ToString();
        if (header.Count > 1 || (Unquoted(text) ?? Bare(text)) is not { Length: > 0 } key
            || key.Length > CharactersMax)
        {
            return RequestProblems.MalformedIdempotencyKey;
        }

        id = RequestId.FromText(key);
        return null;
    }

    /// <returns>Null when it has a character that needs quotes.</returns>
    private static string? Bare(string text) => text.Any(letter => letter is < '!' or > '~') ? null : text;

    /// <returns>Null when it is no string in quotes. Parameters may follow one, and say nothing here.</returns>
    private static string? Unquoted(string text)
    {
        if (text.Length < 2 || text[0] != '"')
        {
            return null;
        }

        var key = new System.Text.StringBuilder(text.Length);
        for (var at = 1; at < text.Length; at++)
        {
            switch (text[at])
            {
                case '"':
                    return at + 1 == text.Length || text[at + 1] == ';' ? key.ToString() : null;
                case '\\' when at + 1 < text.Length && text[at + 1] is '"' or '\\':
                    key.Append(text[++at]);
                    break;
                case '\\' or < ' ' or > '~':
                    return null;
                case var letter:
                    key.Append(letter);
                    break;
            }
        }

        return null;
    }
}
