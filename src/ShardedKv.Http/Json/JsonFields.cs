using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Http.Json;

/// <summary>An object in a list of JSON. What is wrong with it is said with its place.</summary>
/// <param name="what">What the list has: "Operation".</param>
/// <param name="place">From 1, for whoever has to find it; null if the object is in no list.</param>
internal readonly struct JsonFields(JsonElement element, string what, int? place)
{
    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = 8, AllowDuplicateProperties = false, CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    public JsonElement Element => element;

    /// <param name="text">UTF-8.</param>
    /// <param name="form">What the text should be, with an example.</param>
    /// <exception cref="FormatException">The text is no such list; says what is wrong with which element.</exception>
    public static ImmutableArray<T> ReadList<T>(ReadOnlyMemory<byte> text, string form, string what, Func<JsonFields, T> read) => Read(text, form, root =>
        root.ValueKind == JsonValueKind.Array
            ? ListOf(root, what, read)
            : throw new FormatException($"The JSON is not a list: {form}."));

    /// <param name="list">An array.</param>
    /// <exception cref="FormatException">Says what is wrong with which element.</exception>
    public static ImmutableArray<T> ListOf<T>(JsonElement list, string what, Func<JsonFields, T> read)
    {
        var elements = ImmutableArray.CreateBuilder<T>(list.GetArrayLength());
        foreach (var element in list.EnumerateArray())
        {
            elements.Add(read(new JsonFields(element, what, elements.Count + 1)));
        }

        return elements.MoveToImmutable();
    }

    /// <summary>Of a text that has one element, which may have lists.</summary>
    /// <exception cref="FormatException">The text is not JSON.</exception>
    public static T Read<T>(ReadOnlyMemory<byte> text, string form, Func<JsonElement, T> read)
    {
        try
        {
            using var document = JsonDocument.Parse(StrictText.WithoutByteOrderMark(text), Strict);
            return read(document.RootElement);
        }
        catch (JsonException failure)
        {
            throw new FormatException(
                $"The text is not JSON: {Excerpt(failure.Message, QuotationCharactersMax)} Note that {form}.", failure);
        }
        catch (InvalidOperationException failure)
        {
            // Half of a pair of surrogates, in an escape sequence.
            throw new FormatException(
                $"A string in the JSON is not valid Unicode: {Excerpt(failure.Message, QuotationCharactersMax)}",
                failure);
        }
    }

    /// <summary>The same for text that has one element.</summary>
    public static T ReadOne<T>(ReadOnlyMemory<byte> text, string what, int place, Func<JsonFields, T> read)
    {
        try
        {
            using var document = JsonDocument.Parse(text, Strict);
            return read(new JsonFields(document.RootElement, what, place));
        }
        catch (JsonException failure)
        {
            throw NotJson($"{what} {place}", failure);
        }
        catch (InvalidOperationException failure)
        {
            throw new FormatException(
                $"{what} {place} has a string that is not valid Unicode: "
                + $"{Excerpt(failure.Message, QuotationCharactersMax)}",
                failure);
        }
    }

    public static FormatException NotJson(string place, JsonException failure) =>
        new($"{place} is not JSON: {Excerpt(failure.Message, QuotationCharactersMax)}", failure);

    public void MustBeObject()
    {
        if (element.ValueKind != JsonValueKind.Object)
        {
            throw Wrong($"must be an object, not {Excerpt(element.GetRawText())}");
        }
    }

    /// <param name="owner">Takes the fields.</param>
    public FormatException Unknown(JsonProperty field, string owner, string[] fields) =>
        Wrong($"has the unknown field '{Excerpt(field.Name)}'; {owner} takes {string.Join(", ", fields)}");

    public Key Key(Utf8Text? text, Base64Bytes? base64) =>
        KeyOf(BytesJson.Join(text, base64) ?? throw Wrong("has no key"));

    public Key KeyOf(ReadOnlyMemory<byte> bytes) => Core.Keys.Key.TryOf(bytes, out var key)
        ? key
        : throw Wrong($"has a key of {bytes.Length} bytes; a key must have 1 to {Core.Keys.Key.BytesMax} bytes");

    public ReadOnlyMemory<byte> Value(Utf8Text? text, Base64Bytes? base64) =>
        BytesJson.Join(text, base64) ?? throw Wrong("has no value");

    /// <summary>The text member of a pair, as <see cref="BytesJson"/> describes it.</summary>
    /// <returns>Null: there is none.</returns>
    public Utf8Text? Utf8(string name)
    {
        if (!element.TryGetProperty(name, out var text))
        {
            return null;
        }

        if (element.TryGetProperty([.. name, '6', '4'], out _))
        {
            throw Wrong($"has both {name} and {name}64");
        }

        if (name is "value" or "ifValue"
            && text.ValueKind is JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False)
        {
            // As it is written, so that a number loses no digit.
            return new Utf8Text(JsonMarshal.GetRawUtf8Value(text).ToArray());
        }

        return new Utf8Text(IsUnescaped(text, out var raw) && System.Text.Unicode.Utf8.IsValid(raw)
            ? raw.ToArray()
            : Encoding.UTF8.GetBytes(Text(name, text)));
    }

    /// <returns>Null: there is none.</returns>
    public Base64Bytes? Base64(string name)
    {
        if (!element.TryGetProperty(name, out var member))
        {
            return null;
        }

        var text = IsUnescaped(member, out var raw) && Ascii.IsValid(raw) ? raw : Encoding.UTF8.GetBytes(Text(name, member));
        return AnyBase64.Decode(text) is { } bytes
            ? new Base64Bytes(bytes)
            : throw Wrong($"has a {name} that is not base64url (RFC 4648 §5: A-Z a-z 0-9 - _)");
    }

    /// <returns>Null: there is none.</returns>
    public string? Text(string name) => element.TryGetProperty(name, out var text) ? Text(name, text) : null;

    public long? Number(string name) => !element.TryGetProperty(name, out var number) ? null
        : number.ValueKind == JsonValueKind.Number && number.TryGetInt64(out var value) ? value
        : throw Wrong($"has an invalid {name}: it must be a 64-bit integer, not {Excerpt(number.GetRawText())}");

    /// <summary>What is out of bounds stays so, for the store to refuse.</summary>
    public static TimeSpan? ExpiryOf(long? expiresAfterMs) => expiresAfterMs is { } milliseconds
        ? TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, (long)ExpiryBounds.Max.TotalMilliseconds + 1))
        : null;

    /// <returns>Null: there is none.</returns>
    public bool? Flag(string name) => !element.TryGetProperty(name, out var flag) ? null
        : flag.ValueKind is JsonValueKind.True or JsonValueKind.False ? flag.GetBoolean()
        : throw Wrong($"has an invalid {name}: it must be true or false, not {Excerpt(flag.GetRawText())}");

    public FormatException Wrong(string fault) => new(place is null ? $"{what} {fault}." : $"{what} {place} {fault}.");

    /// <summary>Whether a member is a string that can be read as it stands, without a copy in UTF-16.</summary>
    private static bool IsUnescaped(JsonElement member, out ReadOnlySpan<byte> text)
    {
        text = member.ValueKind == JsonValueKind.String ? JsonMarshal.GetRawUtf8Value(member)[1..^1] : default;
        return member.ValueKind == JsonValueKind.String && !text.Contains((byte)'\\');
    }

    private string Text(string name, JsonElement text) =>
        text.ValueKind == JsonValueKind.String
            ? text.GetString()!
            : throw Wrong($"has an invalid {name}: it must be a string in quotes, not {Excerpt(text.GetRawText())}");
}
