using System.Buffers.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Http.Problems;

/// <summary>An error answer as RFC 9457 has it: <c>application/problem+json</c> with type, title, status and detail.</summary>
/// <param name="Name">The last part of the type URI; stable, for programs.</param>
/// <param name="Title">The same for every problem of that name.</param>
/// <param name="Detail">What was wrong with this request, and what to do.</param>
internal sealed record Problem(int Status, string Name, string Title, string Detail)
{
    public const string MediaType = "application/problem+json";

    private static readonly JsonEncodedText KeyName = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText Key64Name = JsonEncodedText.Encode("key64");

    private ReadOnlyMemory<byte>? _body;

    /// <summary>Set with 405 only: the methods that the resource takes.</summary>
    public string? Allow { get; init; }

    /// <summary>Set when the same request may succeed later; sent in whole seconds, at least one.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>Set with 412 only, when the key is there: its revision, as an ETag and as the member <c>revision</c>, and its value
    /// as the member <c>value64</c> when it is short.</summary>
    public PresentValue? Current { get; init; }

    /// <summary>Set when one operation of a transaction stands in the way of all: its key, as the member <c>key</c>, or <c>key64</c> if it is no text.</summary>
    public Key? Key { get; private init; }

    /// <summary>Set with 415 only, when the body's coding is what is not taken: the codings that are.</summary>
    public string? AcceptEncoding { get; init; }

    /// <summary>Set with 307 only: where the resource is.</summary>
    public string? Location { get; init; }

    /// <summary>Set with 416 only: the length of the whole value.</summary>
    public long? ValueLength { get; init; }

    /// <summary>Set when the rest of the request's body is not worth reading.</summary>
    public bool Close { get; init; }

    public string RetryAfterText => ((int)Math.Ceiling(Math.Max(1, RetryAfter.GetValueOrDefault().TotalSeconds))).ToString();

    /// <summary>The JSON text. Made once: problems that name no particular of the request are shared.</summary>
    public ReadOnlyMemory<byte> Body => _body ??= Write();

    /// <returns>The same about this key.</returns>
    public Problem Concerning(Key key) => this with { Key = key, _body = null };

    /// <returns>The same with another detail.</returns>
    public Problem Saying(string detail) => detail == Detail ? this : this with { Detail = detail, _body = null };

    private ReadOnlyMemory<byte> Write()
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions))
        {
            json.WriteStartObject();
            json.WriteString("type", "urn:sharded-kv:problem:" + Name);
            json.WriteString("title", Title);
            json.WriteNumber("status", Status);
            json.WriteString("detail", Detail);
            if (Key is { } key)
            {
                BytesJson.Write(json, KeyName, Key64Name, key.Span);
            }

            if (Current is { } current)
            {
                json.WriteNumber("revision", current.Revision.Value);
                if (current.Value is { } value)
                {
                    json.WriteString("value64", Base64Url.EncodeToString(value.Span));
                }
            }

            json.WriteEndObject();
        }

        return ReadableJson.SafeInPages(text.ToArray());
    }
}
