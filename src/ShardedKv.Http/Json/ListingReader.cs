using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Reads a <see cref="ListingDocument"/> into a <see cref="Scanned"/>.</summary>
/// <remarks>It does not use the serializer, which would copy every key and value out of the response.</remarks>
internal static class ListingReader
{
    /// <summary>Where a scan goes on, without a look at its rows.</summary>
    /// <returns>Null: that was all, or only a whole <see cref="Read"/> can tell.</returns>
    public static Key? NextOf(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        try
        {
            while (reader.Read() && !IsNamed(reader, "rows"u8))
            {
                if (IsNamed(reader, "next64"u8) && reader.Read())
                {
                    return Key.Of(Base64Url.DecodeFromUtf8(reader.ValueSpan));
                }
            }
        }
        catch (Exception foreign) when (ContractJson.IsInvalid(foreign))
        {
            // Who reads all of it finds the same.
        }

        return null;
    }

    /// <summary>Keys and values stay where they are in <paramref name="json"/>, which is written over: thousands of small arrays would take longer than all else.</summary>
    /// <returns>Null: this is no answer to a scan.</returns>
    public static Scanned? Read(Memory<byte> json)
    {
        try
        {
            var rows = ImmutableArray.CreateBuilder<ScannedRow>();
            var (count, next) = (-1L, default(Key?));
            var reader = new Utf8JsonReader(json.Span);
            Expect(ref reader, JsonTokenType.StartObject);
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                if (reader.ValueTextEquals("rows"u8))
                {
                    Expect(ref reader, JsonTokenType.StartArray);
                    while (reader.Read() && reader.TokenType == JsonTokenType.StartObject)
                    {
                        rows.Add(ReadRow(ref reader, json));
                    }
                }
                else if (reader.ValueTextEquals("count"u8))
                {
                    reader.Read();
                    count = reader.GetInt64();
                }
                else if (reader.ValueTextEquals("next64"u8))
                {
                    next = Key.Of(ReadBytes(ref reader, json, isBase64: true));
                }
                else
                {
                    reader.Skip();
                }
            }

            return count < 0 ? null : new Scanned(rows.DrainToImmutable(), count, next);
        }
        catch (Exception foreign) when (ContractJson.IsInvalid(foreign))
        {
            return null;
        }
    }

    private static bool IsNamed(in Utf8JsonReader reader, ReadOnlySpan<byte> name) => reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals(name);

    private static ScannedRow ReadRow(ref Utf8JsonReader reader, Memory<byte> json)
    {
        var (key, revision, value) = (ReadOnlyMemory<byte>.Empty, 0L, ReadOnlyMemory<byte>.Empty);
        TimeSpan? left = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("key"u8))
            {
                key = ReadBytes(ref reader, json, isBase64: false);
            }
            else if (reader.ValueTextEquals("key64"u8))
            {
                key = ReadBytes(ref reader, json, isBase64: true);
            }
            else if (reader.ValueTextEquals("value"u8))
            {
                value = ReadBytes(ref reader, json, isBase64: false);
            }
            else if (reader.ValueTextEquals("value64"u8))
            {
                value = ReadBytes(ref reader, json, isBase64: true);
            }
            else if (reader.ValueTextEquals("revision"u8))
            {
                reader.Read();
                revision = reader.GetInt64();
            }
            else if (reader.ValueTextEquals("expiresAfterMs"u8))
            {
                reader.Read();
                left = TimeSpan.FromMilliseconds(reader.GetInt64());
            }
            else
            {
                reader.Skip();
            }
        }

        return new ScannedRow(Key.Of(key), new Revision(revision), value) { ExpiresIn = left };
    }

    private static ReadOnlyMemory<byte> ReadBytes(ref Utf8JsonReader reader, Memory<byte> json, bool isBase64)
    {
        Expect(ref reader, JsonTokenType.String);
        var text = json.Slice((int)reader.TokenStartIndex + 1, reader.ValueSpan.Length);
        if (isBase64)
        {
            return text[..Base64Url.DecodeFromUtf8InPlace(text.Span)];
        }

        if (!reader.ValueIsEscaped)
        {
            return text;
        }

        // Escapes only make a text longer.
        var bytes = new byte[text.Length];
        return bytes.AsMemory(0, reader.CopyString(bytes));
    }

    private static void Expect(ref Utf8JsonReader reader, JsonTokenType type)
    {
        if (!reader.Read() || reader.TokenType != type)
        {
            throw new JsonException($"Expected {type}, found {reader.TokenType}.");
        }
    }
}
