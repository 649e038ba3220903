using System.Collections.Immutable;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Routes;

/// <summary>The routes that read, write, list and watch keys.</summary>
internal static class KeyRoutes
{
    private static readonly Content ValueBody = Content.Bytes with
    {
        Description =
            "The value's bytes. Any Content-Type except forms and multipart is accepted, and it is not stored.",
        IsOptional = true,
    };

    private static readonly Content OperandBody = Content.Bytes with
    {
        Description = "The bytes to append or to hash, or the decimal number to add (1 by default). `expire` and "
            + "`offset` take no body.",
        IsOptional = true,
    };

    public static readonly HttpRoute List = new("GET", "/v1/kv", Resource.Scan, "listKeys")
    {
        Tag = RouteTags.Keys,
        Rule = RouteRule.Keys,
        Summary = "List keys",
        Description = "Lists the keys of all shards in byte order, one page at a time. With `key64` it reads that key "
            + "instead, and takes the same parameters as `GET /v1/kv/{key}`.",
        Parameters =
        [
            Parameters.OptionalKey64, Parameters.Prefix, Parameters.Prefix64, Parameters.From, Parameters.From64,
            Parameters.To, Parameters.To64, Parameters.After, Parameters.After64, Parameters.Limit, Parameters.Order,
            Parameters.ListingContent, Parameters.Timeout, Parameters.Read, Parameters.MaxStaleness,
            Parameters.SessionToken,
        ],
        Responses = () =>
        [
            new(200, "One page of the listing, or with `key64` the key's value.")
            {
                Headers =
                [
                    ResponseHeaders.SessionToken, ResponseHeaders.ETag, ResponseHeaders.ExpiresIn,
                    ResponseHeaders.AcceptRanges, ResponseHeaders.ReprDigest,
                ],
                Contents =
                [
                    new(typeof(ListingDocument))
                    {
                        Example = """
                            {"count":2,"next64":"Y2FydC__","rows":[{"key":"cart/17","revision":4,"value":"book"},
                            {"key64":"Y2FydC__","revision":9,"value64":"_w"}]}
                            """,
                    },
                    Content.Bytes,
                ],
            },
            Responses.PartOfValue, Responses.NotModified, Responses.Malformed, Responses.KeyAbsent,
            Responses.ReadRefused, Responses.ConditionFailed, Responses.TooLarge, Responses.NoSuchRange,
            Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Get = new("GET", "/v1/kv/{key}", Resource.Kv, "getKey")
    {
        Tag = RouteTags.Keys,
        Rule = RouteRule.Keys,
        Summary = "Read a value",
        Description = "Returns the value's bytes, or a range of a large value.",
        Parameters =
        [
            Parameters.KeyInPath, Parameters.Timeout, Parameters.Read, Parameters.MaxStaleness, Parameters.ReadIfMatch,
            Parameters.ReadIfNoneMatch, Parameters.Range, Parameters.IfRange, Parameters.ObjectHead,
            Parameters.LockToken, Parameters.SessionToken,
        ],
        Responses = () =>
        [
            new(200, "The value.")
            {
                Headers =
                [
                    ResponseHeaders.ETag, ResponseHeaders.ExpiresIn, ResponseHeaders.SessionToken,
                    ResponseHeaders.AcceptRanges, ResponseHeaders.ReprDigest,
                ],
                Contents = [Content.Bytes],
            },
            Responses.PartOfValue, Responses.NotModified, Responses.Malformed, Responses.KeyAbsent,
            Responses.ReadRefused, Responses.ConditionFailed, Responses.TooLarge, Responses.NoSuchRange,
            Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Put = new("PUT", "/v1/kv/{key}", Resource.Kv, "putKey")
    {
        Tag = RouteTags.Keys,
        Rule = RouteRule.Keys,
        Summary = "Store a value",
        Description = "Sets the key's value to the request body, which can have any size.",
        Parameters =
        [
            Parameters.KeyInPath, Parameters.ExpiresAfter, Parameters.IfValue, Parameters.Offset, Parameters.Timeout,
            Parameters.WriteIfMatch, Parameters.WriteIfNoneMatch, Parameters.ReprDigest, Parameters.ContentDigest,
            Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.LockToken, Parameters.SessionToken,
        ],
        Body = ValueBody,
        Responses = () =>
        [
            Responses.Written, Responses.Malformed, Responses.BodyStalled, Responses.WriteRefused,
            Responses.AnswerForgotten, Responses.ConditionFailed, Responses.TooLarge, Responses.BodyNotTaken,
            Responses.IdempotencyKeyReused, Responses.NotKnownYet, Responses.NothingDone, Responses.OutcomeUnknown,
            Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Change = new("POST", "/v1/kv/{key}", Resource.Kv, "changeKey")
    {
        Tag = RouteTags.Keys,
        Rule = RouteRule.Keys,
        Summary = "Change a value",
        Description = "Runs the operation that `op` names on the key.",
        Parameters =
        [
            Parameters.KeyInPath, Parameters.Op, Parameters.ExpiresAfter, Parameters.Timeout, Parameters.IdempotencyKey,
            Parameters.WriteNumber, Parameters.LockToken, Parameters.SessionToken,
        ],
        Body = OperandBody,
        Responses = () =>
        [
            Responses.OperationResult, Responses.Written, Responses.Malformed, Responses.KeyAbsent,
            Responses.BodyStalled, Responses.WriteRefused, Responses.AnswerForgotten, Responses.TooLarge,
            Responses.BodyNotTaken, Responses.IdempotencyKeyReused, Responses.NotKnownYet, Responses.NothingDone,
            Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Delete = new("DELETE", "/v1/kv/{key}", Resource.Kv, "deleteKey")
    {
        Tag = RouteTags.Keys,
        Rule = RouteRule.Keys,
        Summary = "Delete a key",
        Description = "Removes the key and its value.",
        Parameters =
        [
            Parameters.KeyInPath, Parameters.IfValue, Parameters.Timeout, Parameters.WriteIfMatch,
            Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.LockToken, Parameters.SessionToken,
        ],
        Responses = () =>
        [
            Responses.Written, Responses.Malformed, Responses.KeyAbsent, Responses.WriteRefused,
            Responses.AnswerForgotten, Responses.ConditionFailed, Responses.TooLarge, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.NothingDone, Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Put64 = WithKey64(Put, "Store a value, with the key in base64url");

    public static readonly HttpRoute Change64 = WithKey64(Change, "Change a value, with the key in base64url");

    public static readonly HttpRoute Delete64 = WithKey64(Delete, "Delete a key given in base64url");

    public static readonly HttpRoute Watch = new("GET", "/v1/watch", Resource.Watch, "watchKeys")
    {
        Tag = RouteTags.Changes,
        Rule = RouteRule.Keys,
        Summary = "Watch keys",
        Description = "Streams changes as server-sent events. With `Accept: application/json` it is a long poll that "
            + "returns the next changes. If the node loses contact with a watched shard for several seconds, a stream "
            + "ends and a poll gets 503.",
        Parameters =
        [
            Parameters.WatchedKey, Parameters.WatchedKey64, Parameters.Prefix, Parameters.Prefix64, Parameters.From,
            Parameters.From64, Parameters.To, Parameters.To64, Parameters.Since, Parameters.WatchContent,
            Parameters.Timeout, Parameters.LastEventId, Parameters.SessionToken,
        ],
        Responses = () =>
        [
            new(200, "A stream of changes, or for a long poll the next changes.")
            {
                Headers = [ResponseHeaders.SessionToken, ResponseHeaders.NoBuffering],
                Contents =
                [
                    new(
                        "text/event-stream",
                        ValueForms.Text with
                        {
                            Description =
                                "Events `begun`, `change` with a Change as its data, and `compacted` with a Problem.",
                        })
                    {
                        Example = "id: {token}\nevent: change\ndata: "
                            + "{\"kind\":\"put\",\"key\":\"cart/17\",\"revision\":4,"
                            + "\"shard\":5,\"value\":\"book\"}\n\n",
                    },
                    new(typeof(ChangesDocument)),
                ],
            },
            new(204, "Tells an EventSource that has received the `compacted` event to stop reconnecting."),
            Responses.Malformed, Responses.ReadRefused, new([ProblemTypes.Compacted]), Responses.TooLarge,
            Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Calls = new("POST", "/v1/calls", Resource.Calls, "sendCalls")
    {
        Tag = RouteTags.SeveralKeys,
        Rule = RouteRule.Keys,
        Summary = "Send several independent calls",
        Description = "The .NET client sends concurrent gets, puts and deletes this way, up to 128 at a time and in a "
            + "binary format. Other clients should use `/v1/get-many` and `/v1/put-many`.",
        Body = new(Http.Calls.BatchedCall.MediaType, ValueForms.Bytes),
        Responses = () =>
        [
            new(200, "An answer to each call, sent as soon as it is ready.")
            {
                Contents = [new(Http.Calls.BatchedCall.MediaType, ValueForms.Bytes)],
                Headers = [ResponseHeaders.NoBuffering],
            },
            Responses.Malformed, Responses.BodyStalled, Responses.TooLarge, Responses.BodyNotTaken,
            Responses.NothingDone,
        ],
    };

    public static readonly ImmutableArray<HttpRoute> All =
    [
        List, Put64, Change64, Delete64, Get, Put, Change, Delete, Watch, Calls,
    ];

    /// <summary>The same route with the key in the query, for keys that a path cannot hold.</summary>
    private static HttpRoute WithKey64(HttpRoute route, string summary) => route with
    {
        Path = "/v1/kv",
        Id = route.Id + "64",
        Summary = summary,
        Description = $"Does the same as `{route.Method} {route.Path}`.",
        Parameters = route.Parameters.Replace(Parameters.KeyInPath, Parameters.Key64),
    };
}
