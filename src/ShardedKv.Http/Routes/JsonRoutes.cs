using System.Collections.Immutable;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Routes;

/// <summary>The routes whose request to the store is a JSON body.</summary>
internal static class JsonRoutes
{
    public static readonly HttpRoute GetMany = new("POST", "/v1/get-many", Resource.GetMany, "getMany")
    {
        Tag = RouteTags.SeveralKeys,
        Rule = RouteRule.Keys,
        Summary = "Read many keys",
        Description = "Reads up to 10,000 keys from any shards. Each key gets its own reply.",
        Parameters = [Parameters.Timeout, Parameters.Read, Parameters.MaxStaleness, Parameters.SessionToken],
        Body = new(typeof(KeyDocument[]))
        {
            ItemsMax = Core.Requests.GetMany.KeysMax,
            Example = """["owner","login","nobody",{"key64":"_w"}]""",
        },
        Responses = () =>
        [
            Responses.Replies, Responses.Malformed, Responses.BodyStalled,
            new([ProblemTypes.OtherCluster, ProblemTypes.UploadRefused]) { Headers = [ResponseHeaders.SessionToken] },
            Responses.TooLarge, Responses.BodyNotTaken, Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute PutMany = new("POST", "/v1/put-many", Resource.PutMany, "putMany")
    {
        Tag = RouteTags.SeveralKeys,
        Rule = RouteRule.Keys,
        Summary = "Store many values",
        Description = "Stores up to 10,000 values in any shards. Each put succeeds or fails independently. The rows "
            + "of a listing are valid input.",
        Parameters = [Parameters.Timeout, Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.SessionToken],
        Body = new(typeof(PutDocument[]))
        {
            ItemsMax = Core.Requests.PutMany.PutsMax,
            Example = """[{"key":"owner","value":"dave"},{"key":"login","value":"4711","expiresAfterMs":600000}]""",
        },
        Responses = () =>
        [
            Responses.Replies, Responses.Malformed, Responses.BodyStalled, Responses.AnswerForgotten,
            Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused, Responses.NotKnownYet,
            Responses.NothingDone, Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Batch = new("POST", "/v1/batch", Resource.Batch, "batch")
    {
        Tag = RouteTags.SeveralKeys,
        Rule = RouteRule.Keys,
        Summary = "Run several operations on one shard in one step",
        Description =
            "Runs up to 1,000 operations on keys of one shard. An operation that is refused does not stop the others.",
        Parameters =
        [
            Parameters.Timeout, Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.LockToken,
            Parameters.SessionToken,
        ],
        Body = new(typeof(KeyOperationDocument[]))
        {
            ItemsMax = Core.Requests.Batch.OperationsMax,
            Example = """
                [{"op":"append","key":"{cart17}/items","value":"book "},{"op":"increment","key":"{cart17}/count"},
                {"op":"get","key":"{cart17}/owner"}]
                """,
        },
        Responses = () =>
        [
            Responses.Replies, Responses.Malformed, Responses.BodyStalled, Responses.WriteRefused,
            Responses.AnswerForgotten, Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.NothingDone, Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Transaction = new("POST", "/v1/transaction", Resource.Transaction, "transaction")
    {
        Tag = RouteTags.SeveralKeys,
        Rule = RouteRule.Keys,
        Summary = "Compare keys, then run one of two lists of operations",
        Description = "Atomically runs the `then` operations if all conditions under `if` hold, and otherwise the "
            + "`else` operations. The keys can be in any shards.",
        Parameters =
        [
            Parameters.Timeout, Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.LockToken,
            Parameters.SessionToken,
            new(
                Place.Header, StoreHeaders.Prefer, ValueForms.Text,
                "With `return=minimal`, the response has no replies and no session token. Across groups it then comes "
                + "one round sooner. A request with a session token gets the whole response.")
            {
                Example = StoreHeaders.ReturnMinimal,
            },
        ],
        Body = new(typeof(TransactionDocument))
        {
            Example = """
                {"if":[{"key":"pens","ifValue":"5"}],"then":[{"op":"increment","key":"pens","by":-1},
                {"op":"append","key":"orders","value":"pen "}],"else":[{"op":"get","key":"pens"}]}
                """,
        },
        Responses = () =>
        [
            new(200, "Which list was run, and a reply to each of its operations.")
            {
                Headers = [ResponseHeaders.SessionToken],
                Contents =
                [
                    new(typeof(TransactionAnswerDocument))
                    {
                        Example = """{"held":true,"replies":[{"revision":8,"value":"4"},{"revision":3}]}""",
                    },
                ],
            },
            Responses.Malformed, Responses.BodyStalled, Responses.WriteRefused, Responses.AnswerForgotten,
            Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused, Responses.NotKnownYet,
            Responses.NothingDone, Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute DeleteRange = new("POST", "/v1/delete-range", Resource.DeleteRange, "deleteRange")
    {
        Tag = RouteTags.SeveralKeys,
        Rule = RouteRule.Keys,
        Summary = "Delete a range of keys",
        Description = "Deletes all keys in a range, in steps and not atomically. After 504 some keys may be gone, and "
            + "a retry with the same `Idempotency-Key` continues. If a later step is refused, the problem's `count` "
            + "has the number of keys that were deleted.",
        Parameters = [Parameters.Timeout, Parameters.IdempotencyKey, Parameters.LockToken, Parameters.SessionToken],
        Body = new(typeof(KeyRangeDocument)) { Example = """{"prefix":"session/"}""" },
        Responses = () =>
        [
            new(200, "All keys in the range were deleted.")
            {
                Headers = [ResponseHeaders.SessionToken],
                Contents = [new(typeof(RangeDeletedDocument)) { Example = """{"count":12}""" }],
            },
            Responses.Malformed, Responses.BodyStalled,
            new([ProblemTypes.LockLost, ProblemTypes.UploadRefused]) { Headers = [ResponseHeaders.SessionToken] },
            Responses.TooLarge, Responses.BodyNotTaken, Responses.NotKnownYet, Responses.NothingDone,
            Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Lock = new("POST", "/v1/lock", Resource.Lock, "lock")
    {
        Tag = RouteTags.Locks,
        Rule = RouteRule.Keys,
        Summary = "Acquire, renew, release or inspect a lock",
        Description = "Returns 200 whether or not the caller holds the lock. `acquire` waits for the lock, and "
            + "waiting clients get it in order of arrival. Only `release` uses an `Idempotency-Key`, which keeps a "
            + "delayed attempt from releasing the lock after the holder has acquired it again.",
        Parameters =
        [
            Parameters.Timeout, Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.SessionToken,
            new(
                Place.Header, StoreHeaders.LockLabel, ValueForms.Text,
                "With `acquire`: what `GET /v1/locks` shows instead of `holder`, percent-encoded. Its first 128 bytes "
                + "are kept.")
            {
                Example = "web-3",
            },
        ],
        Body = new(typeof(LockRequestDocument))
        {
            Example = """{"op":"acquire","lock":"nightly","holder":"job 4711"}""",
        },
        Responses = () =>
        [
            new(200, "Whether the caller holds the lock, and if not, which client does.")
            {
                Headers = [ResponseHeaders.SessionToken],
                Contents =
                [
                    new(typeof(LockAnswerDocument))
                    {
                        Example = """{"held":true,"token":"12@nightly","expiresInMs":15000}""",
                    },
                ],
            },
            Responses.Malformed, Responses.BodyStalled, new([ProblemTypes.LockLine, ProblemTypes.UploadRefused]),
            Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused, Responses.NotKnownYet,
            Responses.NothingDone, Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute BreakLock = new("POST", "/v1/locks/break", Resource.BreakLock, "breakLock")
    {
        Tag = RouteTags.Locks,
        Rule = RouteRule.Operate,
        Summary = "Take a lock away from its holder",
        Description = "The holder can no longer renew the lock, which passes on when it is released or expires. The "
            + "caller also needs the right to use the lock.",
        Parameters = [Parameters.Timeout, Parameters.SessionToken],
        Body = new(typeof(BreakLockDocument)) { Example = """{"token":"12@nightly"}""" },
        Responses = () =>
        [
            new(
                200,
                "With `by`, the lock passes on within `expiresInMs`. With `released`, it has passed on. With neither, "
                + "it was not held with this token.")
            {
                Headers = [ResponseHeaders.SessionToken],
                Contents =
                [
                    new(typeof(LockAnswerDocument))
                    {
                        Example = """{"held":false,"ahead":1,"by":"12@nightly","expiresInMs":9000}""",
                    },
                ],
            },
            Responses.Malformed, Responses.BodyStalled, new([ProblemTypes.UploadRefused]), Responses.TooLarge,
            Responses.BodyNotTaken, Responses.NotKnownYet, Responses.NothingDone, Responses.OutcomeUnknown,
            Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Entities = new("POST", "/v1/entities/call", Resource.Entities, "callEntities")
    {
        Tag = RouteTags.Persistence,
        Rule = RouteRule.Keys,
        Summary = "Write or recover entities for the Akka.Persistence plugin",
        Description = "The plugin sends this when it reaches the store by HTTP. Other programs have no use for it.",
        Parameters = [Parameters.Timeout, Parameters.IdempotencyKey, Parameters.WriteNumber, Parameters.SessionToken],
        Body = new(typeof(EntityCallDocument))
        {
            Example = """{"op":"recover","key64":"AHNrdp4bXcQH82KoP9F0LGpha2the3AwfXQ","content64":"CgZjYXJ0LTE"}""",
        },
        Responses = () =>
        [
            new(200, "The reply.")
            {
                Headers = [ResponseHeaders.SessionToken],
                Contents = [new(typeof(EntityAnswerDocument)) { Example = """{"content64":"IAEwAQ"}""" }],
            },
            Responses.Malformed, Responses.BodyStalled, Responses.WriteRefused, Responses.AnswerForgotten,
            Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused, Responses.NotKnownYet,
            Responses.NothingDone, Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Lookup = new("POST", "/v1/collections/lookup", Resource.Lookup, "lookUp")
    {
        Tag = RouteTags.Persistence,
        Rule = RouteRule.Keys,
        Summary = "Run a typed query for the .NET client",
        Description = "Other programs ask the same with `GET /v1/values`.",
        Parameters = [Parameters.Timeout, Parameters.Read, Parameters.MaxStaleness, Parameters.SessionToken],
        Body = new(typeof(LookupDocument)) { Example = """{"content64":"CgVwb3N0cxoGCgQIARIAQAE"}""" },
        Responses = () =>
        [
            new(200, "The reply.")
            {
                Headers = [ResponseHeaders.SessionToken],
                Contents = [new(typeof(LookupDocument)) { Example = """{"content64":""}""" }],
            },
            Responses.Malformed, Responses.BodyStalled, Responses.WriteRefused, Responses.TooLarge,
            Responses.BodyNotTaken, Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly ImmutableArray<HttpRoute> All =
        [GetMany, PutMany, Batch, Transaction, DeleteRange, Lock, BreakLock, Entities, Lookup];
}
