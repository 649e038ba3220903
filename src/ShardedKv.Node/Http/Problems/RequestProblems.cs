using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http.Problems;

/// <summary>What can be wrong with a request before the store sees it.</summary>
internal static class RequestProblems
{
    public static Problem NoSuchResource { get; } = new(
        ProblemTypes.NoSuchResource,
        $"The paths are {Listed(Routes.All.Select(route => route.Path).Distinct())}. "
        + $"{NodeRoutes.OpenApi.Path} describes them all.");

    public static Problem EmptyKey { get; } = new(
        ProblemTypes.EmptyKey,
        "A key must have at least one byte: /v1/kv/{key} or /v1/kv?key64={base64url}. "
        + "To list all keys, use GET /v1/kv. To delete all keys with a prefix, use POST /v1/delete-range.");

    public static Problem TwoKeys { get; } = new(
        ProblemTypes.TwoKeys, "Give the key in the path or as key64, not both.");

    public static Problem MalformedPercentEncoding { get; } = new(
        ProblemTypes.MalformedPercentEncoding,
        "A percent sign must be followed by two hexadecimal digits. Write a literal percent sign as %25.");

    public static Problem MalformedKey64 { get; } = new(
        ProblemTypes.MalformedKey64,
        "key64 takes the key's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem MalformedLimit { get; } = new(
        ProblemTypes.MalformedLimit,
        $"limit must be an integer from 1 to {Scan.LimitMax}. "
        + "To get the next page, pass the response's next64 as after64.");

    public static Problem UnknownOrder { get; } =
        new(ProblemTypes.UnknownOrder, "order takes ascending or descending.");

    public static Problem UnknownContent { get; } =
        new(ProblemTypes.UnknownContent, "content takes values, keys or count.");

    public static Problem EmptyWatchedKey { get; } = new(
        ProblemTypes.EmptyKey,
        "key must have at least one byte. To watch all keys, omit key and prefix.");

    public static Problem NothingToWatch { get; } = new(
        ProblemTypes.EmptyRange,
        "from is inclusive and must sort before to, which is exclusive. "
        + "If you also give prefix or key, it must overlap that range.");

    public static Problem UnknownWatchContent { get; } =
        new(ProblemTypes.UnknownContent, "content takes values or keys.");

    public static Problem MalformedSince { get; } = new(
        ProblemTypes.MalformedSince,
        "since (or Last-Event-ID) must be an event's id, the next field of a response, "
        + "or the Session-Token of a listing. Omit it to watch from now on.");

    public static Problem MalformedTimeout { get; } = new(
        ProblemTypes.MalformedTimeout,
        "timeout must be an integer with a unit, from 1ms to 60s, such as timeout=250ms or timeout=5s.");

    public static Problem MalformedStaleness { get; } = new(
        ProblemTypes.MalformedMaxStaleness,
        "max-staleness must be an integer with a unit, from 1ms to 86400s, "
        + "such as max-staleness=500ms or max-staleness=5s.");

    public static Problem MisplacedStaleness { get; } = new(
        ProblemTypes.MisplacedMaxStaleness,
        "Give both, read=bounded&max-staleness=5s, or neither.");

    public static Problem UnknownRead { get; } = new(
        ProblemTypes.UnknownRead, "read takes linearizable, lease, session, bounded or eventual.");

    public static Problem ReadNotTaken { get; } = new(
        ProblemTypes.ReadNotTaken, "Only GET and get-many take read and max-staleness.");

    public static Problem MalformedToken { get; } = new(
        ProblemTypes.MalformedSessionToken,
        "Session-Token must be a single token, copied unchanged from a response. "
        + "Omit the header to start a new session.");

    public static Problem MalformedIdempotencyKey { get; } = new(
        ProblemTypes.MalformedIdempotencyKey,
        $"Idempotency-Key must appear once and have 1 to {Parameters.IdempotencyKey.Form.LengthMax} visible ASCII "
        + "characters. It may be quoted, and may then contain spaces.");

    public static Problem MalformedWriteNumber { get; } = new(
        ProblemTypes.MalformedWriteNumber,
        "Write-Number has three parts: the client's session (32 hexadecimal digits), "
        + "the number of this write (from 1), and a lower number up to which the client has received all responses. "
        + "It requires an Idempotency-Key. Example: Write-Number: 0f8fad5bd9cb469fa16570867728950e;17;15");

    public static Problem MisplacedLockToken { get; } = new(
        ProblemTypes.MisplacedLockToken,
        "Only single-key requests, batches, transactions and range deletes take a Lock-Token.");

    public static Problem MalformedOffset { get; } = new(
        ProblemTypes.MalformedOffset,
        "offset must be the number of bytes that POST with op=offset returned.");

    public static Problem MisplacedOffset { get; } = new(
        ProblemTypes.MisplacedOffset,
        "To resume an upload, send its original Idempotency-Key. "
        + "POST with op=offset returns the position; pass that to PUT as offset.");

    private static string PostOps => string.Join(", ", Parameters.Op.Form.Words.Order(StringComparer.Ordinal));

    public static Problem MissingOp { get; } = new(
        ProblemTypes.UnknownOp, $"POST needs ?op= with one of {PostOps}.");

    public static Problem MalformedNumber { get; } = new(
        ProblemTypes.MalformedNumber,
        "With ?op=increment the body must be a decimal integer such as 5 or -5, "
        + "from -9223372036854775808 to 9223372036854775807. An empty body adds 1.");

    public static Problem MisplacedExpiry { get; } = new(
        ProblemTypes.MisplacedExpiresAfter,
        "expires-after is optional for PUT and required for POST with op=expire. "
        + "Other requests do not take it, and do not change the key's TTL.");

    public static Problem MalformedIfValue { get; } = new(
        ProblemTypes.MalformedIfValue,
        "if-value takes the expected value's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem MalformedCondition { get; } = new(
        ProblemTypes.MalformedCondition,
        "If-Match must be one revision as given in an ETag (If-Match: \"12\"), or * to require that the key exists. "
        + "If-None-Match must be *, which requires that the key is absent.");

    public static Problem MalformedTags { get; } = new(
        ProblemTypes.MalformedCondition,
        "If-Match must be * or a list of ETags from earlier responses, such as If-Match: "
        + "\"12\" or If-Match: \"12\", \"15\".");

    public static Problem PartialContent { get; } = new(
        ProblemTypes.PartialContent,
        "Content-Range is not supported: the body always replaces the whole value, or with ?op=append is appended to "
        + "it. Nothing was changed. Send the whole value without Content-Range (curl: without -C).")
    { Close = true };

    public static Problem ConditionNotTaken { get; } = new(
        ProblemTypes.ConditionNotTaken,
        "PUT and DELETE take a condition: If-Match: \"revision\", If-None-Match: * or ?if-value={base64url}. GET takes If-Match and If-None-Match.");

    public static Problem TwoConditions { get; } = new(
        ProblemTypes.TwoConditions, "Give one of If-Match, If-None-Match and if-value, once.");

    public static Problem MalformedDigest { get; } = new(
        ProblemTypes.MalformedDigest,
        "Repr-Digest and Content-Digest take one SHA-256 in base64 between colons, not in hexadecimal: "
        + "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:")
    { Close = true };

    public static Problem NotANode { get; } = new(
        ProblemTypes.NotANode,
        "It serves keys, but only a node can show, change, back up or restore the cluster. "
        + "Send this request to a node.");

    public static Problem UploadRefused(string detail) => new(ProblemTypes.UploadRefused, detail);

    public static Problem WrongDigest(ReadOnlySpan<byte> arrived, ReadOnlySpan<byte> expected) => UploadRefused(
        $"The received data has the SHA-256 {Convert.ToHexStringLower(arrived)} instead of "
        + $"{Convert.ToHexStringLower(expected)}. This attempt changed no key; send the whole body again.");

    public static Problem NoSuchRange(long length) => new(
        ProblemTypes.RangeNotSatisfiable, $"The value has {length} bytes.")
    { ValueLength = length };

    public static Problem Closed { get; } = new(
        ProblemTypes.Forbidden,
        "Outside the development environment, MapShardedKv serves only health checks until the application says who "
        + "may use the store. Pass it ShardedKvPolicies, call RequireAuthorization() on its result or its group, or "
        + "call AllowAnonymous() there to let everyone read and change all data.");

    /// <param name="origin">The page's; empty where the browser does not say.</param>
    /// <param name="isMapped">
    /// An application serves the interface, and has other settings than a stand-alone node.
    /// </param>
    public static Problem OtherSite(string origin, bool isMapped) => new(
        ProblemTypes.OtherSite,
        $"A browser sent this request from a page of {(origin.Length > 0 ? Excerpt(origin) : "another site")}, and "
        + "pages of other sites cannot read or change keys. If the page is yours, have its server call the store, or "
        + (isMapped
            ? "allow its origin with MapShardedKv().RequireCors(...)."
            : "serve both under one name and add that to sharded-kv.http.browser-hosts."))
    { Close = true };

    /// <param name="host">As the request has it.</param>
    /// <param name="isMapped">
    /// An application serves the interface, and has other settings than a stand-alone node.
    /// </param>
    public static Problem UnknownHost(string host, bool isMapped) => new(
        ProblemTypes.UnknownHost,
        $"A browser used the host name '{Excerpt(host)}', which is not on the list of allowed names. "
        + "This check prevents DNS rebinding. If it is this node's name, add it to "
        + (isMapped ? "the application's AllowedHosts" : "sharded-kv.http.browser-hosts")
        + ", or use the node's IP address.")
    { Close = true };

    /// <param name="tags">As the request has them.</param>
    public static Problem NeverMatches(string tags) => new(
        ProblemTypes.ConditionFailed,
        $"If-Match: {Excerpt(tags)} is not a revision; nothing was changed. Send the ETag exactly as the store "
        + "returned it. A proxy that changes the body may have turned it into a weak ETag (W/).");

    /// <param name="codings">As the request has them.</param>
    public static Problem EncodedContent(string codings) => new(
        ProblemTypes.EncodedContent,
        $"The store does not decode or keep Content-Encoding: {Excerpt(codings)}, so readers would get the encoded "
        + "bytes. Nothing was changed. Send the decoded value, or omit the header to store these bytes as they are.")
    { AcceptEncoding = "identity", Close = true };

    /// <param name="type">As the request has it.</param>
    public static Problem ContentInParts(string type) => new(
        ProblemTypes.ContentInParts,
        $"With Content-Type: {Excerpt(type)} the multipart boundaries would be stored as part of the value. "
        + "Nothing was changed. Send the value as the raw body (curl: --data-binary @file or -T file, not -F).")
    { Close = true };

    /// <param name="codings">As the request has them.</param>
    public static Problem UnknownTransferEncoding(string codings) => new(
        ProblemTypes.UnknownTransferEncoding,
        $"Transfer-Encoding must be chunked, not {Excerpt(codings)}; nothing was changed.")
    { Close = true };

    public static Problem BodyTooLong(long bytesMax) => new(
        ProblemTypes.ValueTooLarge, $"A value can have at most {bytesMax} bytes.")
    { Close = true };

    public static Problem KeyTooLong(int bytesMax) => new(
        ProblemTypes.KeyTooLarge, $"A key can have at most {bytesMax} bytes.");

    public static Problem UnknownParameter(string name) => new(
        ProblemTypes.UnknownParameter,
        $"'{Excerpt(name)}' is not a valid parameter; "
        + "a request for a key takes key64, op, if-value, expires-after, offset, timeout, read and max-staleness.");

    public static Problem UnknownScanParameter(string name) => new(
        ProblemTypes.UnknownParameter,
        $"'{Excerpt(name)}' is not a valid parameter; a listing takes prefix, from, to, after (or prefix64 and so on, "
        + "in base64url), limit, order, content, timeout, read and max-staleness.");

    public static Problem UnknownWatchParameter(string name) => new(
        ProblemTypes.UnknownParameter,
        $"'{Excerpt(name)}' is not a valid parameter; "
        + "/v1/watch takes key, prefix, from, to (or key64 and so on, in base64url), since, content and timeout.");

    /// <param name="name">With its 64.</param>
    public static Problem MalformedBase64(string name) => new(
        ProblemTypes.MalformedKey64,
        $"{name} takes a key's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.")
    { Title = $"{name} is not base64url" };

    /// <param name="path">As the request has it.</param>
    public static Problem NotInQuery(HttpRoute route, ReadOnlySpan<char> path) => new(
        ProblemTypes.UnknownParameter,
        $"{path} takes " + route.QueryNames.ToArray() switch
        {
            [] => "no query parameters.",
            [var only] => $"only {only}.",
            var several => $"{Listed(several)}.",
        });

    public static Problem RepeatedParameter(string name) => new(
        ProblemTypes.RepeatedParameter, $"'{Excerpt(name)}' is given twice.");

    public static Problem UnknownOp(string method, string op) => new(
        ProblemTypes.UnknownOp,
        $"{Excerpt(method)} does not take op={Excerpt(op)}. "
        + $"Only POST takes op, which must be one of {PostOps}.");

    public static Problem MethodNotAllowed(string method, string allow) => new(
        ProblemTypes.MethodNotAllowed, $"{Excerpt(method)} is not allowed here; allowed: {allow}.")
    { Allow = allow };
}
