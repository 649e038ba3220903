using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Converts between the encoded fields of an index and text for people, by the index's stored kind alone.
/// A tuple is a JSON list.</summary>
internal static class FieldText
{
    private const string Text = "text";

    private static readonly CultureInfo Plain = CultureInfo.InvariantCulture;

    /// <summary>A time without an offset is in UTC. Other forms, such as 1/2/2027, mean different days to different
    /// people.</summary>
    private static readonly string[] TimeForms =
    [
        "yyyy-MM-ddK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mm:ss.FFFFFFFK",
    ];

    /// <summary>Encodes a field, or the first items of a tuple.</summary>
    /// <param name="isBeginning">The text is only the beginning of a string.</param>
    /// <exception cref="ArgumentException">The text is no such field.</exception>
    public static ParsedField Parse(StoredIndex index, string text, bool isBeginning = false)
    {
        var kinds = KindsOf(index);
        var items = kinds.Length > 1 && text.StartsWith('[') ? ItemsOf(text) : [text];
        if (items.Length == 0 || items.Length > kinds.Length)
        {
            throw new ArgumentException($"A field of the index '{index.Name}' is a list of {kinds.Length} items.");
        }

        if (isBeginning && (kinds[items.Length - 1] != Text || items[^1] is null))
        {
            throw new ArgumentException($"Only text has a prefix, and the index '{index.Name}' is '{index.Kind}'.");
        }

        try
        {
            byte[] bytes = [.. items.Zip(kinds, ValueOf).SelectMany(FieldEncoding.Encode)];
            return new(
                FieldEncoding.AsBound(isBeginning ? bytes[..^1] : bytes), items.Contains(null),
                IsWhole: !isBeginning && items.Length == kinds.Length);
        }
        catch (NotSupportedException refusal)
        {
            throw new ArgumentException($"The index '{index.Name}' cannot take {refusal.Message}", refusal);
        }
    }

    /// <returns>Null for JSON's null.</returns>
    public static string? TextOf(JsonElement field) =>
        field.ValueKind is JsonValueKind.String or JsonValueKind.Null ? field.GetString() : field.GetRawText();

    /// <summary>Bytes that are no such field are shown in hexadecimal.</summary>
    public static string Format(StoredIndex index, ReadOnlySpan<byte> field)
    {
        var kinds = KindsOf(index);
        var (items, at) = (new List<string?>(), 0);
        try
        {
            foreach (var kind in kinds)
            {
                var isNull = field[at..].StartsWith(FieldEncoding.NullItem);
                var length = kind switch
                {
                    _ when isNull => FieldEncoding.NullItem.Length,
                    Text => field[at..].IndexOf((byte)0) + 1,
                    "guid" => 16,
                    "decimal" => FieldEncoding.DecimalBytes,
                    _ => FieldEncoding.IntegerBytes,
                };
                items.Add(isNull ? null : TextOf(kind, field.Slice(at, length)));
                at += length;
            }
        }
        catch (Exception failure) when (failure is ArgumentException or OverflowException)
        {
            return Convert.ToHexStringLower(field);
        }

        return items is [{ } only] ? only : $"[{string.Join(',', items.Zip(kinds, InList))}]";

        static string InList(string? item, string kind) => item is null || kind is "integer" or "decimal"
            ? item ?? "null"
            : $"\"{JsonEncodedText.Encode(item, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
    }

    /// <summary>The kinds of the field's items. Nested tuples are encoded as flat ones.</summary>
    private static string[] KindsOf(StoredIndex index) =>
        index.Kind.Split(' ')[^1].Split(['(', ',', ')'], StringSplitOptions.RemoveEmptyEntries);

    private static string?[] ItemsOf(string list)
    {
        try
        {
            using var json = JsonDocument.Parse(list);
            return [.. json.RootElement.EnumerateArray().Select(TextOf)];
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw new ArgumentException("Write a tuple as a JSON list, such as [\"dave\",17].", failure);
        }
    }

    private static object? ValueOf(string? text, string kind) => kind switch
    {
        _ when text is null => null,
        Text => text,
        "integer" when bool.TryParse(text, out var truth) => truth,
        "integer" when long.TryParse(text, NumberStyles.Integer, Plain, out var number) => number,
        "integer" when ulong.TryParse(text, NumberStyles.Integer, Plain, out var number) => number,
        "real" when double.TryParse(text, NumberStyles.Float, Plain, out var number) => number,
        "decimal" when decimal.TryParse(text, NumberStyles.Float, Plain, out var number) => number,
        "time" when DateTimeOffset.TryParseExact(
            text, TimeForms, Plain, DateTimeStyles.AssumeUniversal, out var time) =>
            time,
        "duration" when text.Contains(':', StringComparison.Ordinal) && TimeSpan.TryParse(text, Plain, out var time) =>
            time,
        "date" when DateOnly.TryParseExact(text, "O", Plain, DateTimeStyles.None, out var date) => date,
        "guid" when Guid.TryParse(text, out var id) => id,
        _ => throw new ArgumentException($"'{QuotedText.Excerpt(text)}' is not {FormOf(kind)}."),
    };

    private static string FormOf(string kind) => kind switch
    {
        "integer" => "a whole number, true or false. An enum is indexed by its number",
        "real" or "decimal" => "a number such as 19.99",
        "time" => "a time such as 2027-01-31T14:05:00Z",
        "duration" => "a duration or a time of day, such as 01:30:00",
        "date" => "a date such as 2027-01-31",
        _ => $"a {kind}",
    };

    private static string TextOf(string kind, ReadOnlySpan<byte> bytes)
    {
        if (kind is Text or "guid")
        {
            return kind == Text
                ? Encoding.UTF8.GetString(Array.ConvertAll(bytes[..^1].ToArray(), one => (byte)(one - 1)))
                : new Guid(bytes, bigEndian: true).ToString();
        }

        var number = new BigInteger(bytes, isUnsigned: true, isBigEndian: true)
            - (BigInteger.One << ((8 * bytes.Length) - 1));
        return kind switch
        {
            "real" => (number == long.MinValue
                ? double.NaN
                : number.Sign * BitConverter.Int64BitsToDouble((long)BigInteger.Abs(number))).ToString(Plain),
            "decimal" => DecimalOf(number),
            "time" => new DateTime((long)number).ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", Plain),
            "duration" => new TimeSpan((long)number).ToString("c", Plain),
            "date" => DateOnly.FromDayNumber((int)number).ToString("O", Plain),
            _ => number.ToString(Plain),
        };
    }

    private static string DecimalOf(BigInteger scaled)
    {
        const int scale = FieldEncoding.DecimalScaleMax;
        var digits = BigInteger.Abs(scaled).ToString(Plain).PadLeft(scale + 1, '0');
        return $"{(scaled.Sign < 0 ? "-" : "")}{digits[..^scale]}.{digits[^scale..]}".TrimEnd('0').TrimEnd('.');
    }
}

/// <param name="IsWhole">It is a field, and not only the beginning of one.</param>
internal readonly record struct ParsedField(byte[] Bytes, bool HasNull, bool IsWhole);
