using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security;

namespace ShardedKv.Node.Endpoints;

/// <summary>Reads and writes the bodies of <see cref="AuthRoutes"/>.</summary>
internal static class AuthJson
{
    private const int BodyBytesMax = 64 * 1024;

    /// <summary>A misspelt member must not be ignored: it may have been meant to take a right away.</summary>
    private static readonly JsonSerializerOptions Strict = new(ContractJson.Types.Options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

    /// <exception cref="RefusalException">The body is not valid. The message quotes none of its values.</exception>
    public static async Task<T> ReadAsync<T>(Exchange exchange, int bytesMax = BodyBytesMax)
    {
        var body = await RequestBody.ReadAsync(exchange, bytesMax).ConfigureAwait(false)
            ?? throw new RefusalException(ControllerProblems.BodyTooLong(bytesMax));
        if (DigestHeader.Check(exchange, body) is { } wrong)
        {
            throw new RefusalException(wrong);
        }

        try
        {
            return JsonSerializer.Deserialize(StrictText.WithoutByteOrderMark(body).Span, Strict.GetTypeInfo<T>())
                ?? throw new JsonException();
        }
        catch (Exception failure) when (ContractJson.IsInvalid(failure))
        {
            var members = Strict.GetTypeInfo<T>().Properties
                .Select(one => $"`{one.Name}`{(one.IsRequired ? " (required)" : "")}");
            var place = failure is JsonException { Path: ['$', '.', .. var path] }
                ? $"`{QuotedText.Excerpt(path)}` is unknown, repeated or not valid. "
                : "";
            throw RefusalException.Malformed(
                $"{place}The body must be a JSON object in UTF-8 with the members {QuotedText.Listed(members)}.");
        }
    }

    public static Task AnswerAsync<T>(Exchange exchange, T document) =>
        exchange.ContentAsync(ContractJson.Line(document, Strict.GetTypeInfo<T>()), "application/json").AsTask();

    public static byte[] Write<T>(T document) => ContractJson.Write(document, Strict.GetTypeInfo<T>());
}
