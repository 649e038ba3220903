using System.Collections.Immutable;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Routes;

/// <summary>The parameters of requests, in paths, queries and headers.</summary>
/// <remarks>OpenAPI names each one after its field.</remarks>
internal static class Parameters
{
    /// <summary>The one value of <c>op</c> that is no operation of the store.</summary>
    public const string OffsetOp = "offset";

    public static readonly Parameter Key64 = new(
        Place.Query, QueryNames.Key64, ValueForms.Base64Url, "The key's bytes in base64url.")
    {
        IsRequired = true,
        Example = "Y2FydC8xNw",
    };

    public static readonly Parameter OptionalKey64 = new(
        Place.Query, QueryNames.Key64, ValueForms.Base64Url,
        "Reads this key, given in base64url, instead of listing keys.")
    {
        Example = "Y2FydC8xNw",
    };

    public static readonly Parameter Prefix = new(
        Place.Query, QueryNames.Prefix, ValueForms.Text, "Only keys with this prefix.")
    {
        Example = "cart/",
    };

    public static readonly Parameter Prefix64 = new(
        Place.Query, QueryNames.Prefix64, ValueForms.Base64Url, "`prefix` in base64url.")
    {
        Example = "Y2FydC8",
    };

    public static readonly Parameter From = new(
        Place.Query, QueryNames.From, ValueForms.Text, "The start of the key range, inclusive.")
    {
        Example = "cart/1",
    };

    public static readonly Parameter From64 = new(
        Place.Query, QueryNames.From64, ValueForms.Base64Url, "`from` in base64url.")
    {
        Example = "Y2FydC8x",
    };

    public static readonly Parameter To = new(
        Place.Query, QueryNames.To, ValueForms.Text, "The end of the key range, exclusive.")
    {
        Example = "cart/2",
    };

    public static readonly Parameter To64 = new(
        Place.Query, QueryNames.To64, ValueForms.Base64Url, "`to` in base64url.")
    {
        Example = "Y2FydC8y",
    };

    public static readonly Parameter Timeout = new(
        Place.Query, QueryNames.Timeout, ValueForms.Duration,
        "The request's timeout, from 1ms to 60s. The default is 10s unless the node's settings change it.")
    {
        Example = "250ms",
    };

    public static readonly Parameter Read = new(
        Place.Query, QueryNames.Read,
        ValueForms.Text with
        {
            Words = ["linearizable", "lease", "session", "bounded", "eventual"],
            Default = "linearizable",
        },
        "How recent the result must be. `linearizable` includes every write acknowledged before the request. `lease` "
        + "does the same, but uses the leader's lease instead of contacting a quorum. `session` includes everything "
        + "that the `Session-Token` has seen. `bounded` is at most `max-staleness` old. `eventual` is whatever the "
        + "nearest replica has.");

    public static readonly Parameter MaxStaleness = new(
        Place.Query, QueryNames.MaxStaleness, ValueForms.Duration,
        "The maximum age of the result, from 1ms to 86400s. Required with `read=bounded`, and not allowed otherwise.")
    {
        Example = "5s",
    };

    public static readonly Parameter ControllerRead = new(
        Place.Query, QueryNames.Read,
        ValueForms.Text with { Words = ["linearizable", "eventual"], Default = "linearizable" },
        "`linearizable` confirms the result with a quorum of the meta group. `eventual` returns this node's local "
        + "copy.");

    /// <summary>OpenAPI puts the description of each operation before this one.</summary>
    public static readonly Parameter Op = new(
        Place.Query, QueryNames.Op,
        ValueForms.Text with { Words = [.. KeyOperations.Posted.Select(type => type.Name), OffsetOp] },
        "`offset` returns the position at which to resume an interrupted upload.")
    {
        IsRequired = true,
        Example = "append",
    };

    public static readonly Parameter ExpiresAfter = new(
        Place.Query, QueryNames.ExpiresAfter, ValueForms.Expiry,
        "The key's time to live (TTL), from 1ms to 36525d, or `never`. Optional for PUT and required for `op=expire`.")
    {
        Example = "10m",
    };

    public static readonly Parameter IfValue = new(
        Place.Query, QueryNames.IfValue, ValueForms.Base64Url,
        "Returns 412 unless the value has these bytes, given in base64url.")
    {
        Example = "Ym9vaw",
    };

    public static readonly Parameter Offset = new(
        Place.Query, QueryNames.Offset, ValueForms.Int64 with { Minimum = 0 },
        "Resumes an interrupted upload at this position, as returned by `op=offset`.")
    {
        Example = 1_048_576,
    };

    public static readonly Parameter WriteIfMatch = new(
        Place.Header, "If-Match", ValueForms.Text,
        "Returns 412 unless the value has this revision. With `*`, returns 412 unless the key exists.")
    {
        Example = "\"12\"",
    };

    public static readonly Parameter WriteIfNoneMatch = new(
        Place.Header, "If-None-Match", ValueForms.Text with { Words = ["*"] }, "Returns 412 if the key exists.");

    public static readonly Parameter ContentDigest = new(
        Place.Header, StoreHeaders.ContentDigest, ValueForms.Text,
        "The SHA-256 of this request's body. The request is refused if the body does not match. Allowed on every "
        + "request with a body.")
    {
        Example = "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:",
    };

    public static readonly Parameter ReprDigest = new(
        Place.Header, StoreHeaders.ReprDigest, ValueForms.Text,
        "The SHA-256 of the whole value. The request is refused if the value does not match.")
    {
        Example = "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:",
    };

    public static readonly Parameter IdempotencyKey = new(
        Place.Header, StoreHeaders.IdempotencyKey, ValueForms.Text with { LengthMin = 1, LengthMax = 255 },
        "Makes retries safe. A request that is repeated with the same key, on any node, is applied only once and gets "
        + "the same response.")
    {
        Example = "7c9e6679f3b2",
    };

    public static readonly Parameter WriteNumber = new(
        Place.Header, StoreHeaders.WriteNumber, ValueForms.Text with { Pattern = "^[0-9a-fA-F]{32};[0-9]+;[0-9]+$" },
        "The client's session, the write's number in that session, and the number up to which the client has received "
        + "all responses. Requires an `Idempotency-Key`.")
    {
        Example = "0f8fad5bd9cb469fa16570867728950e;17;15",
    };

    public static readonly Parameter LockToken = new(
        Place.Header, StoreHeaders.LockToken, ValueForms.LockToken,
        "A lock's fencing `token`. The request is refused if the shard has seen a newer token of that lock, or if the "
        + "token is new to the shard and is not the current holder's.")
    {
        Example = "12@nightly",
    };

    public static readonly Parameter SessionToken = new(
        Place.Header, StoreHeaders.SessionToken, ValueForms.Token,
        "The `Session-Token` of the previous response. It records what the client has seen.");

    public static readonly Parameter After = new(
        Place.Query, QueryNames.After, ValueForms.Text, "Starts after this key.")
    {
        Example = "cart/17",
    };

    public static readonly Parameter After64 = new(
        Place.Query, QueryNames.After64, ValueForms.Base64Url,
        "Gets the next page. Pass the `next64` of the previous response.")
    {
        Example = "Y2FydC8xNw",
    };

    public static readonly Parameter Limit = new(
        Place.Query, QueryNames.Limit, ValueForms.Integer with { Minimum = 1, Maximum = Scan.LimitMax, Default = 1000 },
        "The maximum number of rows in a page. A page also ends at 4 MiB.")
    {
        Example = 100,
    };

    public static readonly Parameter Order = new(
        Place.Query, QueryNames.Order,
        ValueForms.Text with { Words = ["ascending", "descending"], Default = "ascending" },
        "The sort order of the keys.");

    public static readonly Parameter ListingContent = new(
        Place.Query, QueryNames.Content,
        ValueForms.Text with { Words = ["values", "keys", "count"], Default = "values" },
        "What to return: keys with values, keys only, or only the count.");

    public static readonly Parameter KeyInPath = new(
        Place.Path, "key", ValueForms.Text with { LengthMin = 1 },
        "The key's bytes, percent-encoded. The key is the rest of the path, so it can contain slashes, encoded or not.")
    {
        Example = "cart/17",
    };

    public static readonly Parameter ReadIfMatch = new(
        Place.Header, "If-Match", ValueForms.Text, "Returns 412 unless the value has one of these revisions.")
    {
        Example = "\"12\"",
    };

    public static readonly Parameter ReadIfNoneMatch = new(
        Place.Header, "If-None-Match", ValueForms.Text, "Returns 304 if the value has one of these revisions.")
    {
        Example = "\"12\"",
    };

    public static readonly Parameter Range = new(
        Place.Header, "Range", ValueForms.Text,
        "Requests one byte range of a large value. Smaller values are always returned in full.")
    {
        Example = "bytes=1000000-",
    };

    public static readonly Parameter IfRange = new(
        Place.Header, "If-Range", ValueForms.Text,
        "Returns the whole value instead of the range if the revision does not match.")
    {
        Example = "\"12\"",
    };

    public static readonly Parameter ObjectHead = new(
        Place.Header, StoreHeaders.Object, ValueForms.Text with { Words = ["head"] },
        "With `head`, returns the description of a large value's parts instead of its content.");

    public static readonly Parameter WatchedKey = new(
        Place.Query, QueryNames.Key, ValueForms.Text with { LengthMin = 1 }, "Watches only this key.")
    {
        Example = "cart/17",
    };

    public static readonly Parameter WatchedKey64 = new(
        Place.Query, QueryNames.Key64, ValueForms.Base64Url, "`key` in base64url.")
    {
        Example = "Y2FydC8xNw",
    };

    public static readonly Parameter Since = new(
        Place.Query, QueryNames.Since, ValueForms.Token,
        "Resumes after this token: the `id` of an event, the `next` field of a response, or the `Session-Token` of a "
        + "listing.");

    public static readonly Parameter WatchContent = new(
        Place.Query, QueryNames.Content, ValueForms.Text with { Words = ["values", "keys"], Default = "values" },
        "Whether changes include their values.");

    public static readonly Parameter LastEventId = new(
        Place.Header, StoreHeaders.LastEventId, ValueForms.Text,
        "Sent by a browser's EventSource when it reconnects. It takes precedence over `since`.");

    public static readonly Parameter StatusTimeout = new(
        Place.Query, QueryNames.Timeout, ValueForms.Duration,
        "How long to wait for nodes that do not answer, from 1ms to 60s.")
    {
        Example = "500ms",
    };

    public static readonly Parameter ShardInPath = new(
        Place.Path, "shard", ValueForms.Int32 with { Minimum = 0 }, "The shard's number.")
    {
        Example = 0,
    };

    public static readonly Parameter Cut = new(
        Place.Query, QueryNames.Cut, ValueForms.Text,
        "The shard's `cut` from `POST /v1/cuts`. The export then shows the shard as it was at that instant.");

    public static readonly Parameter Full = new(
        Place.Query, QueryNames.Full, ValueForms.Text with { Words = ["true", "false"] },
        "With `true`, every shard is copied in full, so that the point needs no file of an earlier one.");

    public static readonly Parameter AsIs = new(
        Place.Query, QueryNames.AsIs, ValueForms.Text with { Words = ["true", "false"] },
        "With `true`, the export shows what this node's own store has. That needs no majority, and can lack "
        + "acknowledged writes.");

    public static readonly Parameter RecoveryTimeout = new(
        Place.Query, QueryNames.Timeout, ValueForms.Duration,
        "How long to wait for the other nodes, from 1ms to 60s. The default is 30s.")
    {
        Example = "20s",
    };

    public static readonly Parameter ExportRelayed = new(
        Place.Header, StoreHeaders.ExportRelayed, ValueForms.Text,
        "Used between nodes. With this header, a node returns 307 instead of relaying the export.")
    {
        Example = "1",
    };

    public static readonly Parameter ExportSummary = new(
        Place.Header, StoreHeaders.ExportSummary, ValueForms.Text,
        "With this header, the node may leave out the rows. The trailer still has their sum.")
    {
        Example = "1",
    };

    public static readonly Parameter ChangeTimeout = new(
        Place.Query, QueryNames.Timeout, ValueForms.Duration,
        "How long to wait for the change to take effect, from 1ms to 60s. The default is 30s.")
    {
        Example = "5s",
    };

    public static ImmutableArray<Parameter> OfChange =>
    [
        ChangeTimeout,
        DataParameters.Flag(QueryNames.Plan, "Change nothing, and respond with 409 and what the change would do."),
        new(
            Place.Query, QueryNames.Revision, ValueForms.Int64 with { Minimum = 0 },
            "Refuse the change unless its plan still has this revision."),
        IdempotencyKey,
    ];

    public static readonly Parameter IdInPath = new(
        Place.Path, "id", ValueForms.OperationId, "The `operation` field of the response to the change.")
    {
        Example = "000000000000000000000000000000a2",
    };

    public static readonly Parameter ConfigurationNumber = new(
        Place.Query, QueryNames.Number, ValueForms.Int64 with { Minimum = 0 },
        "The configuration's number; without it, the latest is shown.")
    {
        Example = 1,
    };

    public static readonly Parameter FileInPath = new(
        Place.Path, "file", ValueForms.Text, "The name of a file of the console. Omit it to get the main page.")
    {
        Example = "index.html",
    };
}
