using System.Text;

namespace Hocon.Parsing;

/// <summary>Keys separated by dots. Blanks inside an unquoted key belong to it.</summary>
internal static class Keys
{
    public static List<string> Take(Reader text)
    {
        var keys = new List<string>();
        do
        {
            keys.Add(Key(text));
        }
        while (text.TryTake("."));
        return keys;
    }

    private static string Key(Reader text)
    {
        var key = new StringBuilder();
        var quoted = false;
        var blanks = "";
        text.TakeBlanks();
        while (true)
        {
            var quotedPiece = text.Next == '"';
            var piece = quotedPiece ? (text.Sees("\"\"\"") ? text.TakeTripleQuoted() : text.TakeQuoted()) : text.TakeUnquoted(stops: ".");
            if (piece.Length == 0 && !quotedPiece)
            {
                return quoted || key.Length > 0 ? key.ToString() : throw text.Place.Error($"Expected a key, found {text.Found}");
            }

            key.Append(key.Length > 0 ? blanks : "").Append(piece);
            quoted |= quotedPiece;
            blanks = text.TakeBlanks();
        }
    }
}
