using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>An error as a node tells it (RFC 9457).</summary>
/// <param name="Status">Of the HTTP answer.</param>
/// <param name="Name">Stable, for programs: "no-leader", "condition-failed". Empty when the answer was no such document, as from a proxy.</param>
/// <param name="Title">The same for every problem of that name.</param>
/// <param name="Detail">What was wrong with this request, and what to do.</param>
public sealed record ProblemDocument(int Status, string Name, string Title, string Detail)
{
    private const string TypePrefix = "urn:sharded-kv:problem:";

    /// <summary>Leaves a detail as it is that a node has shortened already.</summary>
    private const int DetailCharactersMax = 2 * QuotedText.MessageCharactersMax;

    /// <summary>The key's revision where a condition failed; null when the key is absent.</summary>
    public long? Revision { get; init; }

    /// <summary>The key's value where a condition failed; null when the key is absent or its value long.</summary>
    public ReadOnlyMemory<byte>? Value { get; init; }

    /// <summary>Of the operation for which a transaction was refused; null for any other problem.</summary>
    public Key? Key { get; init; }

    /// <summary>When the same request may succeed; null when the node does not say.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>In a line for people.</summary>
    public override string ToString() => Detail.Length == 0 ? Title : $"{Title}: {Detail}";

    internal static ProblemDocument Read(int status, ReadOnlyMemory<byte> body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var root = document.RootElement;
            var type = root.GetProperty("type").GetString() ?? "";
            if (!type.StartsWith(TypePrefix, StringComparison.Ordinal))
            {
                return OfForeign(status, body.Span);
            }

            return new ProblemDocument(
                status,
                type[TypePrefix.Length..],
                QuotedText.Excerpt(root.GetProperty("title").GetString() ?? ""),
                QuotedText.Excerpt(root.GetProperty("detail").GetString() ?? "", DetailCharactersMax))
            {
                Revision = root.TryGetProperty("revision", out var revision) ? revision.GetInt64() : null,
                Key = TransactionExchange.ReadKey(root, "key"),
                Value = root.TryGetProperty("value64", out var value) ? (ReadOnlyMemory<byte>?)Base64Url.DecodeFromChars(value.GetString()) : null,
            };
        }
        catch (Exception failure) when (failure is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return OfForeign(status, body.Span);
        }
    }

    private static ProblemDocument OfForeign(int status, ReadOnlySpan<byte> body)
    {
        var meaning = status switch
        {
            401 or 403 or 407 => "The server requires credentials, or rejected those that were sent.",
            413 or 414 or 431 => "The request is too large for the server or a proxy.",
            400 or 408 or 429 or >= 500 => "The server or a proxy could not handle the request.",
            _ => "The response did not come from the store. Check the address and its path prefix.",
        };
        var said = QuotedText.Excerpt(Encoding.UTF8.GetString(body).Trim(), QuotedText.QuotationCharactersMax);
        return new ProblemDocument(
            status, "", $"status {status}", said.Length == 0 ? meaning : $"{meaning} It says: {said}");
    }
}
