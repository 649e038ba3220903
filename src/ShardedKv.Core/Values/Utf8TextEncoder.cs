using System.Buffers;
using System.Text.Encodings.Web;

namespace ShardedKv.Core.Values;

/// <summary>Escapes only what JSON requires: quotes, backslashes and control characters.</summary>
/// <remarks>Even the relaxed encoder of .NET escapes every emoji, which then takes twelve bytes instead of four.
/// </remarks>
internal sealed unsafe class Utf8TextEncoder : JavaScriptEncoder
{
    public static readonly Utf8TextEncoder Instance = new();

    private static readonly SearchValues<char> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(code => (char)code), '"', '\\']);

    public override int MaxOutputCharactersPerInputCharacter => @"\u0000".Length;

    /// <returns>False if the text has half of a surrogate pair, which UTF-8 cannot hold.</returns>
    public static bool IsValid(ReadOnlySpan<char> text) => IndexOfInvalid(text) < 0;

    public override bool WillEncode(int unicodeScalar) => unicodeScalar is < ' ' or '"' or '\\';

    public override int FindFirstCharacterToEncode(char* text, int textLength)
    {
        var whole = new ReadOnlySpan<char>(text, textLength);
        if (IndexOfInvalid(whole) is not (>= 0 and var invalid))
        {
            return whole.IndexOfAny(Escaped);
        }

        PlainTypes.NoteSurprise();
        return whole[..invalid].IndexOfAny(Escaped) is >= 0 and var escaped ? escaped : invalid;
    }

    public override bool TryEncodeUnicodeScalar(
        int unicodeScalar, char* buffer, int bufferLength, out int numberOfCharactersWritten) =>
        UnsafeRelaxedJsonEscaping.TryEncodeUnicodeScalar(
            unicodeScalar, buffer, bufferLength, out numberOfCharactersWritten);

    private static int IndexOfInvalid(ReadOnlySpan<char> text)
    {
        for (var from = 0; text[from..].IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var offset; from += 2)
        {
            from += offset;
            if (from + 1 == text.Length || !char.IsSurrogatePair(text[from], text[from + 1]))
            {
                return from;
            }
        }

        return -1;
    }
}
