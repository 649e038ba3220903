using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Routes;

/// <summary>The responses that several routes have.</summary>
/// <remarks>OpenAPI names each one after its field.</remarks>
internal static class Responses
{
    public static readonly Response PartOfValue = new(206, "The requested range of a large value.")
    {
        Headers =
        [
            ResponseHeaders.ETag, ResponseHeaders.ExpiresIn, ResponseHeaders.SessionToken, ResponseHeaders.AcceptRanges,
            ResponseHeaders.ReturnedRange, ResponseHeaders.ReprDigest,
        ],
        Contents = [Content.Bytes],
    };

    public static readonly Response NotModified = new(304, "The value's revision matches `If-None-Match`.")
    {
        Headers = [ResponseHeaders.ETag, ResponseHeaders.SessionToken],
    };

    public static readonly Response Malformed = new([.. ProblemTypes.All.Where(type => type.Status == 400)])
    {
        Description = "The request is malformed, or has a parameter or header that is not allowed here.",
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response KeyAbsent = new([ProblemTypes.NotFound])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response ReadRefused = new(
        [ProblemTypes.LockLost, ProblemTypes.OtherCluster, ProblemTypes.CollectionChanged])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response ConditionFailed = new([ProblemTypes.ConditionFailed])
    {
        Headers = [ResponseHeaders.ETag, ResponseHeaders.SessionToken],
    };

    public static readonly Response TooLarge = new(
        [ProblemTypes.KeyTooLarge, ProblemTypes.ValueTooLarge, ProblemTypes.BatchTooLarge, ProblemTypes.BodyTooLarge])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response NoSuchRange = new([ProblemTypes.RangeNotSatisfiable])
    {
        Headers = [ResponseHeaders.WholeLength, ResponseHeaders.SessionToken],
    };

    public static readonly Response NotKnownYet = new([ProblemTypes.FeatureLevel, ProblemTypes.UnknownTransferEncoding])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response NothingDone = new(
        [
            ProblemTypes.Busy, ProblemTypes.NoLeader, ProblemTypes.WrongShard, ProblemTypes.TooStale,
            ProblemTypes.Unavailable, ProblemTypes.NotReady, ProblemTypes.UploadBroken,
        ])
    {
        Description = "This attempt did nothing, but an earlier one with the same `Idempotency-Key` may have been "
            + "applied. Retry after `Retry-After`.",
        Headers = [ResponseHeaders.RetryAfter, ResponseHeaders.SessionToken],
    };

    public static readonly Response Written = new(204, "The write was applied.")
    {
        Headers = [ResponseHeaders.ETag, ResponseHeaders.SessionToken],
    };

    public static readonly Response BodyStalled = new([ProblemTypes.BodyStalled]);

    public static readonly Response WriteRefused = new(
        [
            ProblemTypes.LockLost, ProblemTypes.NotANumber, ProblemTypes.NumberRange, ProblemTypes.IsObject,
            ProblemTypes.UploadRefused, ProblemTypes.CollectionChanged,
        ])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response AnswerForgotten = new([ProblemTypes.AnswerForgotten])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response BodyNotTaken = new([ProblemTypes.EncodedContent, ProblemTypes.ContentInParts])
    {
        Headers = [ResponseHeaders.AcceptEncoding],
    };

    public static readonly Response IdempotencyKeyReused = new([ProblemTypes.IdempotencyKeyReused])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response OutcomeUnknown = new([ProblemTypes.OutcomeUnknown])
    {
        Headers = [ResponseHeaders.SessionToken],
    };

    public static readonly Response ReadOnly = new([ProblemTypes.ReadOnly])
    {
        Headers = [ResponseHeaders.RetryAfter, ResponseHeaders.SessionToken],
    };

    public static readonly Response OperationResult = new(
        200, "The sum, the previous value or the offset, depending on the operation.")
    {
        Headers = [ResponseHeaders.ETag, ResponseHeaders.SessionToken],
        Contents =
        [
            Content.Bytes,
            new(
                "text/plain",
                ValueForms.Text with { Description = "The offset, in decimal digits.", Pattern = "^[0-9]+$" })
            {
                Example = "1048576",
            },
        ],
    };

    public static readonly Response Replies = new(200, "One reply for each item of the request, in the same order.")
    {
        Headers = [ResponseHeaders.SessionToken],
        Contents =
        [
            new(typeof(ReplyList))
            {
                Example = """
                    [{"revision":8,"value":"dave"},{"type":"urn:sharded-kv:problem:not-found","title":"Not found",
                    "status":404,"detail":"The key is absent."}]
                    """,
            },
        ],
    };

    public static readonly Response ChangeDone = new(200, "The change has taken effect.")
    {
        Contents =
        [
            new(typeof(OperationDocument))
            {
                Example = """{"operation":"7c9e6679f3b24f0c8a7d1e5b90a1c2d3","number":12}""",
            },
        ],
    };

    public static readonly Response ChangePending = new(202, "The change was accepted but has not taken effect yet.")
    {
        Headers = [ResponseHeaders.OperationLocation],
        Contents =
        [
            new(typeof(OperationDocument))
            {
                Example = """{"operation":"7c9e6679f3b24f0c8a7d1e5b90a1c2d3","state":"pending"}""",
            },
        ],
    };

    public static readonly Response ChangeRefused =
        new([ProblemTypes.Refused, ProblemTypes.UploadRefused, ProblemTypes.Unconfirmed]);

    public static readonly Response ChangeUnknown = new([ProblemTypes.NotKnownTaken, ProblemTypes.Busy])
    {
        Headers = [ResponseHeaders.RetryAfter],
    };

    public static readonly Response NotConfirmed = new(
        [ProblemTypes.NotConfirmed, ProblemTypes.NotReady, ProblemTypes.Busy])
    {
        Headers = [ResponseHeaders.RetryAfter],
    };

    public static readonly Response AccessRefused = new([ProblemTypes.AccessChangeRefused]);

    public static readonly Response ToConsole = new(302, "The console is at `Location`.")
    {
        Headers = [ResponseHeaders.ConsoleLocation],
    };

    public static readonly Response NoSuchFile = new([ProblemTypes.NoSuchResource]);
}
