using System.Text.Json;
using System.Text.Unicode;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>Reads the tokens of any number of JSON values from a stream, with one token in memory at a time.</summary>
internal sealed class JsonTokens(Stream input)
{
    private const int FirstBufferBytes = 64 * 1024;

    private byte[] _buffer = new byte[FirstBufferBytes];
    private int _start;
    private int _end;
    private bool _isFinal;

    private JsonReaderState _state = new(new JsonReaderOptions
    {
        AllowMultipleValues = true,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    });

    /// <summary><see cref="JsonTokenType.None"/> at the end of the input.</summary>
    public JsonTokenType Type { get; private set; }

    /// <summary>A string without its escapes, or a number or literal as it is written. Null for a string that has half
    /// of a surrogate pair.</summary>
    public byte[]? Text { get; private set; }

    public long Line { get; private set; } = 1;

    /// <exception cref="JsonException">The text is not JSON.</exception>
    /// <exception cref="UsageException">A token is too long.</exception>
    public JsonTokenType Next()
    {
        while (true)
        {
            var reader = new Utf8JsonReader(_buffer.AsSpan(_start.._end), _isFinal, _state);
            var isRead = reader.Read();
            Line += _buffer.AsSpan(_start, (int)reader.BytesConsumed).Count((byte)'\n');
            (_start, _state) = (_start + (int)reader.BytesConsumed, reader.CurrentState);
            if (isRead || _isFinal)
            {
                Text = isRead ? TextOf(ref reader) : [];
                return Type = isRead ? reader.TokenType : JsonTokenType.None;
            }

            Fill();
        }
    }

    /// <summary>Goes to the end of the object or list that begins at the current token, if one does.</summary>
    public void Skip()
    {
        for (var depth = DepthChange(Type); depth > 0;)
        {
            depth += DepthChange(Next());
        }
    }

    private static int DepthChange(JsonTokenType type) => type switch
    {
        JsonTokenType.StartObject or JsonTokenType.StartArray => 1,
        JsonTokenType.EndObject or JsonTokenType.EndArray or JsonTokenType.None => -1,
        _ => 0,
    };

    /// <summary>Bytes that are not UTF-8 are passed on, to be reported with their key.</summary>
    private static byte[]? TextOf(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped || !Utf8.IsValid(reader.ValueSpan))
        {
            return reader.ValueSpan.ToArray();
        }

        try
        {
            var text = new byte[reader.ValueSpan.Length];
            return text[..reader.CopyString(text)];
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>It fills the whole buffer, because an unfinished token is scanned again from its beginning.</summary>
    private void Fill()
    {
        var rest = _buffer.AsSpan(_start.._end);
        if (rest.Length == _buffer.Length)
        {
            _buffer = rest.Length < InputRecord.BytesMax ? new byte[2 * rest.Length] : throw InputRecord.TooLong(Line);
        }

        rest.CopyTo(_buffer);
        var room = _buffer.AsSpan(rest.Length);
        var read = input.ReadAtLeast(room, room.Length, throwOnEndOfStream: false);
        (_start, _end, _isFinal) = (0, rest.Length + read, read < room.Length);
    }
}
