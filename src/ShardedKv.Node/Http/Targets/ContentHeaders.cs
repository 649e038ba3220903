using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>What a request says of its body. The body is taken as it stands, as the whole: what says that it is a part or has to be decoded first is
/// refused, since the value would be another than the client means.</summary>
internal static class ContentHeaders
{
    /// <returns>Null when the request is good, or has no body that counts.</returns>
    public static Problem? Check(Exchange exchange)
    {
        if (!HttpMethods.IsPut(exchange.Method) && !HttpMethods.IsPost(exchange.Method))
        {
            return null;
        }

        var headers = exchange.RequestHeaders;
        if (headers.ContentRange.Count > 0)
        {
            return RequestProblems.PartialContent;
        }

        if (headers.ContentEncoding is { Count: > 0 } codings && !IsOnly(codings, "identity"))
        {
            return RequestProblems.EncodedContent(codings.ToString());
        }

        if (headers.TransferEncoding is { Count: > 0 } transfer && !IsOnly(transfer, "chunked"))
        {
            return RequestProblems.UnknownTransferEncoding(transfer.ToString());
        }

        if (!DigestHeader.IsReadable(exchange.ReprDigest) || !DigestHeader.IsReadable(exchange.ContentDigest))
        {
            return RequestProblems.MalformedDigest;
        }

        return headers.ContentType is { Count: > 0 } type && IsInParts(type.ToString()) ? RequestProblems.ContentInParts(type.ToString()) : null;
    }

    private static bool IsOnly(StringValues values, string word) =>
        values.Count == 1 && values.ToString().AsSpan().Trim().Equals(word, StringComparison.OrdinalIgnoreCase);

    /// <summary>A form's upload and a set of ranges: the value is in the body, between boundaries.</summary>
    private static bool IsInParts(string type) =>
        type.StartsWith("multipart/form-data", StringComparison.OrdinalIgnoreCase)
        || type.StartsWith("multipart/byteranges", StringComparison.OrdinalIgnoreCase);
}
