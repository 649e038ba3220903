using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Targets;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http.Problems;

/// <summary>What can be wrong with a request before the store sees it.</summary>
internal static class RequestProblems
{
    public static Problem NoSuchResource { get; } = new(
        404, "no-such-resource", "No such resource",
        "The paths are /v1/kv/{key}, /v1/kv?key64={key}, /v1/kv?prefix={keys}, /v1/watch, /v1/batch, /v1/get-many, /v1/put-many, /v1/transaction, /v1/lock, /v1/status, /v1/configuration, /v1/shards/{n}/export, /v1/shards/{n}/restore, "
        + "/v1/controller/join, leave, move, drain, query, operations and operations/{id}, /healthz/live, /healthz/ready, /metrics, /console/, and /openapi.json, which describes them all.");

    public static Problem EmptyKey { get; } = new(
        400, "empty-key", "The key is empty",
        "A key must have at least one byte: /v1/kv/{key} or /v1/kv?key64={base64url}. "
        + "To list all keys, use GET /v1/kv.");

    public static Problem TwoKeys { get; } = new(
        400, "two-keys", "The key is given twice", "Give the key in the path or as key64, not both.");

    public static Problem MalformedPercentEncoding { get; } = new(
        400, "malformed-percent-encoding", "Malformed percent encoding",
        "A percent sign must be followed by two hexadecimal digits. Write a literal percent sign as %25.");

    public static Problem MalformedKey64 { get; } = new(
        400, "malformed-key64", "key64 is not base64url",
        "key64 takes the key's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem MalformedLimit { get; } = new(
        400, "malformed-limit", "Invalid limit",
        $"limit must be an integer from 1 to {Scan.LimitMax}. "
        + "To get the next page, pass the response's next64 as after64.");

    public static Problem UnknownOrder { get; } = new(400, "unknown-order", "Unknown order", "order takes ascending or descending.");

    public static Problem UnknownContent { get; } = new(400, "unknown-content", "Unknown content", "content takes values, keys or count.");

    public static Problem EmptyWatchedKey { get; } = new(
        400, "empty-key", "The key is empty",
        "key must have at least one byte. To watch all keys, omit key and prefix.");

    public static Problem NothingToWatch { get; } = new(
        400, "empty-range", "No key is in the range",
        "from is inclusive and must sort before to, which is exclusive. "
        + "If you also give prefix or key, it must overlap that range.");

    public static Problem UnknownWatchContent { get; } = new(400, "unknown-content", "Unknown content", "content takes values or keys.");

    public static Problem MalformedSince { get; } = new(
        400, "malformed-since", "Invalid watch token",
        "since (or Last-Event-ID) must be an event's id, the next field of a response, "
        + "or the Session-Token of a listing. Omit it to watch from now on.");

    public static Problem MalformedTimeout { get; } = new(
        400, "malformed-timeout", "The timeout is not a duration",
        "timeout must be an integer with a unit, from 1ms to 60s, such as timeout=250ms or timeout=5s.");

    public static Problem MalformedStaleness { get; } = new(
        400, "malformed-max-staleness", "max-staleness is not a duration",
        "max-staleness must be an integer with a unit, from 1ms to 86400s, "
        + "such as max-staleness=500ms or max-staleness=5s.");

    public static Problem MisplacedStaleness { get; } = new(
        400, "misplaced-max-staleness", "max-staleness and read=bounded require each other",
        "Give both, read=bounded&max-staleness=5s, or neither.");

    public static Problem UnknownRead { get; } = new(
        400, "unknown-read", "Unknown read tier", "read takes linearizable, lease, session, bounded or eventual.");

    public static Problem ReadNotTaken { get; } = new(
        400, "read-not-taken", "A read tier is not allowed here", "Only GET and get-many take read and max-staleness.");

    public static Problem MalformedToken { get; } = new(
        400, "malformed-session-token", "Invalid session token",
        "Session-Token must be a single token, copied unchanged from a response. "
        + "Omit the header to start a new session.");

    public static Problem MalformedIdempotencyKey { get; } = new(
        400, "malformed-idempotency-key", "Invalid Idempotency-Key",
        $"Idempotency-Key must appear once and have 1 to {IdempotencyKey.CharactersMax} visible ASCII characters. "
        + "It may be quoted, and may then contain spaces.");

    public static Problem MalformedWriteNumber { get; } = new(
        400, "malformed-write-number", "Invalid Write-Number",
        "Write-Number has three parts: the client's session (32 hexadecimal digits), "
        + "the number of this write (from 1), and a lower number up to which the client has received all responses. "
        + "It requires an Idempotency-Key. Example: Write-Number: 0f8fad5bd9cb469fa16570867728950e;17;15");

    public static Problem MisplacedLockToken { get; } = new(
        400, "misplaced-lock-token", "A lock token is not allowed here",
        "Only single-key requests, batches and transactions take a Lock-Token.");

    public static Problem MalformedOffset { get; } = new(
        400, "malformed-offset", "Invalid offset",
        "offset must be the number of bytes that POST with op=offset returned.");

    public static Problem MisplacedOffset { get; } = new(
        400, "misplaced-offset", "Invalid attempt to resume an upload",
        "To resume an upload, send its original Idempotency-Key. "
        + "POST with op=offset returns the position; pass that to PUT as offset.");

    private static string PostOps => string.Join(
        ", ", KeyOperations.Posted.Select(type => type.Name).Append("offset").Order(StringComparer.Ordinal));

    public static Problem MissingOp { get; } = new(
        400, "unknown-op", "Unknown operation", $"POST needs ?op= with one of {PostOps}.");

    public static Problem MalformedNumber { get; } = new(
        400, "malformed-number", "Invalid increment",
        "With ?op=increment the body must be a decimal integer such as 5 or -5, "
        + "from -9223372036854775808 to 9223372036854775807. An empty body adds 1.");

    public static Problem MalformedExpiry { get; } = new(
        400, "malformed-expires-after", "expires-after is not a duration",
        "expires-after must be never, or an integer with a unit from 1ms to 36525d, such as expires-after=30s, "
        + "expires-after=10m or expires-after=12h.");

    public static Problem MisplacedExpiry { get; } = new(
        400, "misplaced-expires-after", "expires-after is missing or not allowed here",
        "expires-after is optional for PUT and required for POST with op=expire. "
        + "Other requests do not take it, and do not change the key's TTL.");

    public static Problem MalformedIfValue { get; } = new(
        400, "malformed-if-value", "if-value is not base64url",
        "if-value takes the expected value's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem MalformedCondition { get; } = new(
        400, "malformed-condition", "Invalid condition",
        "If-Match must be one revision as given in an ETag (If-Match: \"12\"), or * to require that the key exists. "
        + "If-None-Match must be *, which requires that the key is absent.");

    public static Problem MalformedTags { get; } = new(
        400, "malformed-condition", "Invalid condition",
        "If-Match must be * or a list of ETags from earlier responses, such as If-Match: "
        + "\"12\" or If-Match: \"12\", \"15\".");

    public static Problem PartialContent { get; } = new(
        400, "partial-content", "Partial writes are not supported",
        "Content-Range is not supported: the body always replaces the whole value, or with ?op=append is appended to "
        + "it. Nothing was changed. Send the whole value without Content-Range (curl: without -C).")
    { Close = true };

    public static Problem ConditionNotTaken { get; } = new(
        400, "condition-not-taken", "This condition is not allowed here",
        "PUT and DELETE take a condition: If-Match: \"revision\", If-None-Match: * or ?if-value={base64url}. GET takes If-Match and If-None-Match.");

    public static Problem TwoConditions { get; } = new(
        400, "two-conditions", "More than one condition", "Give one of If-Match, If-None-Match and if-value, once.");

    public static Problem MalformedDigest { get; } = new(
        400, "malformed-digest", "Invalid digest",
        "Repr-Digest and Content-Digest take one SHA-256 in base64 between colons, not in hexadecimal: "
        + "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:")
    { Close = true };

    public static Problem NotANode { get; } = new(
        421, "not-a-node", "This application is a client of the store",
        "It serves keys, but only a node can show, change, back up or restore the cluster. "
        + "Send this request to a node.");

    public static Problem UploadRefused(string detail) => new(409, "upload-refused", "The upload is refused", detail);

    public static Problem WrongDigest(ReadOnlySpan<byte> arrived, ReadOnlySpan<byte> expected) => UploadRefused(
        $"The received data has the SHA-256 {Convert.ToHexStringLower(arrived)} instead of "
        + $"{Convert.ToHexStringLower(expected)}. This attempt changed no key; send the whole body again.");

    public static Problem NoSuchRange(long length) => new(
        416, "range-not-satisfiable", "The range is outside the value", $"The value has {length} bytes.")
    { ValueLength = length };

    /// <param name="origin">The page's; empty where the browser does not say.</param>
    /// <param name="isMapped">
    /// An application serves the interface, and has other settings than a stand-alone node.
    /// </param>
    public static Problem OtherSite(string origin, bool isMapped) => new(
        403, "other-site", "Cross-site request refused",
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
        403, "unknown-host", "Unknown host name",
        $"A browser used the host name '{Excerpt(host)}', which is not on the list of allowed names. "
        + "This check prevents DNS rebinding. If it is this node's name, add it to "
        + (isMapped ? "the application's AllowedHosts" : "sharded-kv.http.browser-hosts")
        + ", or use the node's IP address.")
    { Close = true };

    /// <param name="tags">As the request has them.</param>
    public static Problem NeverMatches(string tags) => new(
        412, "condition-failed", "The condition failed",
        $"If-Match: {Excerpt(tags)} is not a revision; nothing was changed. Send the ETag exactly as the store "
        + "returned it. A proxy that changes the body may have turned it into a weak ETag (W/).");

    /// <param name="codings">As the request has them.</param>
    public static Problem EncodedContent(string codings) => new(
        415, "encoded-content", "Content-Encoding is not supported",
        $"The store does not decode or keep Content-Encoding: {Excerpt(codings)}, so readers would get the encoded "
        + "bytes. Nothing was changed. Send the decoded value, or omit the header to store these bytes as they are.")
    { AcceptEncoding = "identity", Close = true };

    /// <param name="type">As the request has it.</param>
    public static Problem ContentInParts(string type) => new(
        415, "content-in-parts", "Multipart bodies are not supported",
        $"With Content-Type: {Excerpt(type)} the multipart boundaries would be stored as part of the value. "
        + "Nothing was changed. Send the value as the raw body (curl: --data-binary @file or -T file, not -F).")
    { Close = true };

    /// <param name="codings">As the request has them.</param>
    public static Problem UnknownTransferEncoding(string codings) => new(
        501, "unknown-transfer-encoding", "Unknown transfer encoding",
        $"Transfer-Encoding must be chunked, not {Excerpt(codings)}; nothing was changed.")
    { Close = true };

    public static Problem BodyTooLong(long bytesMax) => new(
        413, "value-too-large", "The value is too large", $"A value can have at most {bytesMax} bytes.")
    { Close = true };

    public static Problem KeyTooLong(int bytesMax) => new(
        413, "key-too-large", "The key is too large", $"A key can have at most {bytesMax} bytes.");

    public static Problem UnknownParameter(string name) => new(
        400, "unknown-parameter", "Unknown query parameter",
        $"'{Excerpt(name)}' is not a valid parameter; "
        + "a request for a key takes key64, op, if-value, expires-after, offset, timeout, read and max-staleness.");

    public static Problem UnknownScanParameter(string name) => new(
        400, "unknown-parameter", "Unknown query parameter",
        $"'{Excerpt(name)}' is not a valid parameter; a listing takes prefix, from, to, after (or prefix64 and so on, "
        + "in base64url), limit, order, content, timeout, read and max-staleness.");

    public static Problem UnknownWatchParameter(string name) => new(
        400, "unknown-parameter", "Unknown query parameter",
        $"'{Excerpt(name)}' is not a valid parameter; "
        + "/v1/watch takes key, prefix, from, to (or key64 and so on, in base64url), since, content and timeout.");

    /// <param name="name">With its 64.</param>
    public static Problem MalformedBase64(string name) => new(
        400, "malformed-key64", $"{name} is not base64url", $"{name} takes a key's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem RepeatedParameter(string name) => new(
        400, "repeated-parameter", "Repeated query parameter", $"'{Excerpt(name)}' is given twice.");

    public static Problem UnknownOp(string method, string op) => new(
        400, "unknown-op", "Unknown operation",
        $"{Excerpt(method)} does not take op={Excerpt(op)}. "
        + $"Only POST takes op, which must be one of {PostOps}.");

    public static Problem MethodNotAllowed(string method, string allow) => new(
        405, "method-not-allowed", "Method not allowed", $"{Excerpt(method)} is not allowed here; allowed: {allow}.")
    { Allow = allow };
}
