using System.Text;

namespace ShardedKv.Http.Routes;

/// <summary>How the tokens of thousands of shards pass a proxy that limits headers as nginx does by default: to 4 KiB
/// in all for a response, and to 8 KiB a line for a request.</summary>
/// <remarks>No encoding could make them fit: 4 KiB leave five bits for the revision of each of 4,096 shards. A client
/// has to ask for this form, because released clients expect the whole token in the header.</remarks>
internal static class ShortTokens
{
    public const string Prefer = "Prefer";
    public const string Applied = "Preference-Applied";

    /// <summary>In <see cref="Applied"/>: the token has only what this request saw, and not the request's own token.
    /// </summary>
    public const string Preference = "short-tokens";

    /// <summary>In <see cref="Applied"/>: even that token is too long, and is in the body.</summary>
    public const string InBody = Preference + "=body";

    /// <summary>It leaves 1 KiB for the other headers of a response.</summary>
    public const int ResponseCharactersMax = 3000;

    /// <summary>Of one header of a request.</summary>
    public const int PieceCharactersMax = 8000;

    /// <summary>Enough for the longest token.</summary>
    public const int PiecesMax = 8;

    private static ReadOnlySpan<byte> BeforeToken => "{\"sessionToken\":\""u8;

    private static ReadOnlySpan<byte> BeforeBody => "\",\"body\":"u8;

    /// <param name="number">From 1.</param>
    public static string HeaderOfPiece(string header, int number) => number == 1 ? header : $"{header}-{number}";

    /// <summary>Cuts a token into pieces of about equal length. The first one therefore ends within the marks, and a
    /// node that knows nothing of pieces refuses it.</summary>
    public static IEnumerable<string> Pieces(string token)
    {
        var count = (token.Length + PieceCharactersMax - 1) / PieceCharactersMax;
        return token.Chunk((token.Length + count - 1) / count).Select(piece => new string(piece));
    }

    public static byte[] Wrap(string token, ReadOnlySpan<byte> json) =>
        [.. BeforeToken, .. Encoding.ASCII.GetBytes(token), .. BeforeBody, .. json, (byte)'}'];

    /// <returns>Null if the text is not what <see cref="Wrap"/> makes.</returns>
    public static (string Token, ReadOnlyMemory<byte> Json)? Unwrap(ReadOnlyMemory<byte> text) =>
        text.Span.StartsWith(BeforeToken) && text.Span.EndsWith((byte)'}')
        && text.Span[BeforeToken.Length..].IndexOf(BeforeBody) is >= 0 and var length
            ? (Encoding.ASCII.GetString(text.Span.Slice(BeforeToken.Length, length)),
                text[(BeforeToken.Length + length + BeforeBody.Length)..^1])
            : null;
}
