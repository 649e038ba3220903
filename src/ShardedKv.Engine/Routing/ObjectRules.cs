using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>Ensures that only an upload stores an <see cref="ObjectHead"/> as a key's value. A large value's parts
/// belong to the key for which they were uploaded, so a copy of its head under another key would be readable for an
/// hour and then lose them.</summary>
internal static class ObjectRules
{
    public static readonly Rejected Copied = new(
        RejectReason.IsObject,
        "the value is only the placeholder of a large value, and cannot be copied; nothing was changed. "
        + "Copy a large value by its content: GET and PUT, skv get and put, or OpenObjectAsync and PutObjectAsync");

    /// <returns>Null if the request does not copy the head of a large value.</returns>
    public static Rejected? Refusal(KvRequest request) =>
        CopiesHead(request) && UploadEndedBy(request) is null ? Copied : null;

    /// <returns>Null unless the request is the last write of an upload (<see cref="UploadCommit"/>).</returns>
    public static (ObjectHead Head, bool IsRepeated)? UploadEndedBy(KvRequest request) =>
        request.Type.Has(RequestTraits.SetsValue) ? ObjectHead.OfUploadEnd(request.Operands.Value) : null;

    private static bool CopiesHead(KvRequest request) =>
        request.Type.IsOperation ? HeadOf(request) is not null : PartCopiesHead(request);

    // A method of its own, so that a plain operation does not allocate the lambda's closure.
    private static bool PartCopiesHead(KvRequest request) =>
        request.Parts.Any(part => HeadOf(part) is { } head && !EndsUpload(request, head));

    private static bool EndsUpload(KvRequest request, ObjectHead head) =>
        request is Transaction { If: var comparisons }
            && comparisons.Any(compare => compare.Key == ObjectKeys.Record(head.Id));

    private static ObjectHead? HeadOf(KvRequest request) =>
        request.Type.Has(RequestTraits.SetsValue | RequestTraits.RewritesValue)
            ? ObjectHead.Of(request.Operands.Value)
            : null;
}
