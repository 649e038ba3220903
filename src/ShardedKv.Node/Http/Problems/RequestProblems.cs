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
        400, "empty-key", "The key is empty", "A key has at least one byte: /v1/kv/{key} or /v1/kv?key64={base64url}. GET /v1/kv shows all keys.");

    public static Problem TwoKeys { get; } = new(
        400, "two-keys", "The key is given twice", "Give the key in the path or as key64, not both.");

    public static Problem MalformedPercentEncoding { get; } = new(
        400, "malformed-percent-encoding", "Malformed percent encoding",
        "A percent sign stands before two hexadecimal digits; a percent sign itself is written %25.");

    public static Problem MalformedKey64 { get; } = new(
        400, "malformed-key64", "key64 is not base64url",
        "key64 takes the key's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem MalformedLimit { get; } = new(
        400, "malformed-limit", "The limit is not understood", $"limit takes a whole number from 1 to {Scan.LimitMax}; the answer's next64 goes on behind it.");

    public static Problem UnknownOrder { get; } = new(400, "unknown-order", "Unknown order", "order takes ascending or descending.");

    public static Problem UnknownContent { get; } = new(400, "unknown-content", "Unknown content", "content takes values, keys or count.");

    public static Problem EmptyWatchedKey { get; } = new(400, "empty-key", "The key is empty", "key names one key and has at least one byte; without key and prefix, all keys are watched.");

    public static Problem NothingToWatch { get; } = new(400, "empty-range", "No key is in the range", "from is the first key that is watched, and to the first behind it that is not; with prefix and key, what lies in all of them.");

    public static Problem UnknownWatchContent { get; } = new(400, "unknown-content", "Unknown content", "content takes values or keys.");

    public static Problem MalformedSince { get; } = new(
        400, "malformed-since", "The token is not understood",
        "since (or Last-Event-ID) takes the id of an event, the next of an answer, or the Session-Token of a listing; without it the watch begins now.");

    public static Problem MalformedTimeout { get; } = new(
        400, "malformed-timeout", "The timeout is not a duration",
        "timeout takes a whole number with its unit, from 1ms to 60s: timeout=250ms or timeout=5s.");

    public static Problem MalformedStaleness { get; } = new(
        400, "malformed-max-staleness", "max-staleness is not a duration",
        "max-staleness takes a whole number with its unit, from 1ms to 86400s: max-staleness=500ms or max-staleness=5s.");

    public static Problem MisplacedStaleness { get; } = new(
        400, "misplaced-max-staleness", "max-staleness belongs to read=bounded", "Give both, read=bounded&max-staleness=5s, or neither.");

    public static Problem UnknownRead { get; } = new(
        400, "unknown-read", "Unknown tier of read", "read takes linearizable, lease, session, bounded or eventual.");

    public static Problem ReadNotTaken { get; } = new(
        400, "read-not-taken", "No tier of read is taken here", "Only GET takes read and max-staleness.");

    public static Problem MalformedToken { get; } = new(
        400, "malformed-session-token", "The session token is not understood",
        "Session-Token takes one token, as it stood in an answer; without the header the session begins anew.");

    public static Problem MalformedIdempotencyKey { get; } = new(
        400, "malformed-idempotency-key", "The Idempotency-Key is not understood",
        $"Idempotency-Key takes 1 to {IdempotencyKey.CharactersMax} visible ASCII characters, once, with or without quotes around them; in quotes also spaces.");

    public static Problem MalformedWriteNumber { get; } = new(
        400, "malformed-write-number", "The Write-Number is not understood",
        "Write-Number takes the client's session in 32 hexadecimal digits, the write's number from 1, and the number below it up to which the client has all answers: "
        + "Write-Number: 0f8fad5bd9cb469fa16570867728950e;17;15. It goes with an Idempotency-Key.");

    public static Problem MisplacedLockToken { get; } = new(
        400, "misplaced-lock-token", "No lock token is taken here", "Requests for one key, batches and transactions take a Lock-Token.");

    public static Problem MalformedOffset { get; } = new(
        400, "malformed-offset", "The offset is not understood", "offset takes the number of bytes that POST with op=offset has told.");

    public static Problem MisplacedOffset { get; } = new(
        400, "misplaced-offset", "The upload has no name", "An upload that broke off goes on with the Idempotency-Key that it had: POST with op=offset tells where, and PUT takes that as offset.");

    public static Problem MissingOp { get; } = new(
        400, "unknown-op", "Unknown operation", "POST takes ?op=append, ?op=expire, ?op=increment, ?op=offset and ?op=puthash.");

    public static Problem MalformedNumber { get; } = new(
        400, "malformed-number", "The number to add is not understood",
        "With ?op=increment the body is the number to add, in decimal digits: 5 or -5, from -9223372036854775808 to 9223372036854775807. Without a body it is 1.");

    public static Problem MalformedExpiry { get; } = new(
        400, "malformed-expires-after", "expires-after is not a duration",
        "expires-after takes a whole number with its unit, from 1ms to 36525d, or never: expires-after=30s, expires-after=10m or expires-after=12h.");

    public static Problem MisplacedExpiry { get; } = new(
        400, "misplaced-expires-after", "expires-after is not taken here",
        "PUT takes expires-after, and POST with op=expire has to have it. Every other request leaves a key's time as it is.");

    public static Problem MalformedIfValue { get; } = new(
        400, "malformed-if-value", "if-value is not base64url",
        "if-value takes the expected value's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem MalformedCondition { get; } = new(
        400, "malformed-condition", "The condition is not understood",
        "If-Match takes one revision as it stands in an ETag, If-Match: \"12\", or an asterisk: the key is there. If-None-Match takes an asterisk: the key is absent.");

    public static Problem MalformedTags { get; } = new(
        400, "malformed-condition", "The condition is not understood",
        "If-Match takes the ETags that answers had, If-Match: \"12\" or If-Match: \"12\", \"15\", or an asterisk.");

    public static Problem PartialContent { get; } = new(
        400, "partial-content", "A part of a value is not taken",
        "Content-Range says that the body is a part, and a body always replaces the whole value (or, with ?op=append, is added to its end). Nothing was changed; "
        + "send the whole value without Content-Range (curl: without -C).")
    { Close = true };

    public static Problem ConditionNotTaken { get; } = new(
        400, "condition-not-taken", "No condition is taken here",
        "PUT and DELETE take a condition: If-Match: \"revision\", If-None-Match: * or ?if-value={base64url}. GET takes If-Match and If-None-Match.");

    public static Problem TwoConditions { get; } = new(
        400, "two-conditions", "More than one condition", "Give one of If-Match, If-None-Match and if-value, once.");

    public static Problem MalformedDigest { get; } = new(
        400, "malformed-digest", "The digest is not understood",
        "Repr-Digest and Content-Digest take one SHA-256 in base64 between colons, not in hexadecimal: "
        + "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:")
    { Close = true };

    public static Problem NotANode { get; } = new(
        421, "not-a-node", "This application is a client of the store",
        "It serves keys, but only a node can show, change, back up or restore the cluster. Ask a node.");

    public static Problem UploadRefused(string detail) => new(409, "upload-refused", "The upload is refused", detail);

    public static Problem WrongDigest(ReadOnlySpan<byte> arrived, ReadOnlySpan<byte> expected) => UploadRefused(
        $"What has arrived has the SHA-256 {Convert.ToHexStringLower(arrived)} instead of "
        + $"{Convert.ToHexStringLower(expected)}. This attempt changed no key; send the whole body again.");

    public static Problem NoSuchRange(long length) => new(
        416, "range-not-satisfiable", "No such range", $"The value has {length} bytes.")
    { ValueLength = length };

    /// <param name="origin">The page's; empty where the browser does not say.</param>
    /// <param name="isMapped">
    /// An application serves the interface, and has other settings than a stand-alone node.
    /// </param>
    public static Problem OtherSite(string origin, bool isMapped) => new(
        403, "other-site", "A page of another site asks",
        $"A browser sends this request for a page of {(origin.Length > 0 ? Excerpt(origin) : "another site")}, "
        + "and such pages can neither read nor change keys. If the page is yours, have its server ask the store, or "
        + (isMapped
            ? "allow its origin with MapShardedKv().RequireCors(...)."
            : "serve both under one name and add that to sharded-kv.http.browser-hosts."))
    { Close = true };

    /// <param name="host">As the request has it.</param>
    /// <param name="isMapped">
    /// An application serves the interface, and has other settings than a stand-alone node.
    /// </param>
    public static Problem UnknownHost(string host, bool isMapped) => new(
        403, "unknown-host", "This node does not know its name",
        $"A browser asks for '{Excerpt(host)}', which could be the name of a site that has been given this node's "
        + "address. If it is this node's name, add it to "
        + (isMapped ? "the application's AllowedHosts" : "sharded-kv.http.browser-hosts")
        + ", or use the node's IP address.")
    { Close = true };

    /// <param name="tags">As the request has them.</param>
    public static Problem NeverMatches(string tags) => new(
        412, "condition-failed", "The condition failed",
        $"If-Match: {Excerpt(tags)} is no revision of any key; nothing was changed. Send the ETag as the store gave it: a proxy that changes the body makes it a weak one (W/).");

    /// <param name="codings">As the request has them.</param>
    public static Problem EncodedContent(string codings) => new(
        415, "encoded-content", "An encoded body is not taken",
        $"Content-Encoding: {Excerpt(codings)} would be forgotten, and readers get the encoded bytes. Nothing was changed; send the value itself, or without the header if "
        + "these bytes are the value.")
    { AcceptEncoding = "identity", Close = true };

    /// <param name="type">As the request has it.</param>
    public static Problem ContentInParts(string type) => new(
        415, "content-in-parts", "A body in parts is not taken",
        $"Content-Type: {Excerpt(type)} has the value between boundaries, which would be stored with it. Nothing was changed; send the value as the body itself "
        + "(curl: --data-binary @file or -T file, not -F).")
    { Close = true };

    /// <param name="codings">As the request has them.</param>
    public static Problem UnknownTransferEncoding(string codings) => new(
        501, "unknown-transfer-encoding", "Unknown transfer encoding",
        $"Transfer-Encoding takes chunked alone, not {Excerpt(codings)}; nothing was changed.")
    { Close = true };

    public static Problem BodyTooLong(long bytesMax) => new(
        413, "value-too-large", "The value is too large", $"A value has at most {bytesMax} bytes.")
    { Close = true };

    public static Problem KeyTooLong(int bytesMax) => new(
        413, "key-too-large", "The key is too large", $"A key has at most {bytesMax} bytes.");

    public static Problem UnknownParameter(string name) => new(
        400, "unknown-parameter", "Unknown query parameter", $"'{Excerpt(name)}' is not known; a key takes key64, op, if-value, expires-after, offset, timeout, read and max-staleness.");

    public static Problem UnknownScanParameter(string name) => new(
        400, "unknown-parameter", "Unknown query parameter",
        $"'{Excerpt(name)}' is not known; without a key, /v1/kv takes prefix, from, to, after (or these with 64, in base64url), limit, order, content, timeout, read and max-staleness.");

    public static Problem UnknownWatchParameter(string name) => new(
        400, "unknown-parameter", "Unknown query parameter",
        $"'{Excerpt(name)}' is not known; /v1/watch takes key, prefix, from, to (or these with 64, in base64url), since, content and timeout.");

    /// <param name="name">With its 64.</param>
    public static Problem MalformedBase64(string name) => new(
        400, "malformed-key64", $"{name} is not base64url", $"{name} takes a key's bytes in base64url (RFC 4648 §5: A-Z a-z 0-9 - _), with or without padding.");

    public static Problem RepeatedParameter(string name) => new(
        400, "repeated-parameter", "Repeated query parameter", $"'{Excerpt(name)}' is given twice.");

    public static Problem UnknownOp(string method, string op) => new(
        400, "unknown-op", "Unknown operation", $"{Excerpt(method)} does not take op={Excerpt(op)}; the operations known are POST with op=append, op=increment and op=puthash.");

    public static Problem MethodNotAllowed(string method, string allow) => new(
        405, "method-not-allowed", "Method not allowed", $"{Excerpt(method)} is not allowed here; allowed: {allow}.")
    { Allow = allow };
}
