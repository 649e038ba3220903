using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>Only an upload makes a key's value an <see cref="ObjectHead"/>. The parts belong to the key that they were uploaded for: a copy of its head could be read for an hour, and
/// then lose them.</summary>
internal static class ObjectRules
{
    public static readonly Rejected Copied = new(
        RejectReason.IsObject,
        "the value is only the placeholder of a large value, and cannot be copied; nothing was changed. "
        + "Copy a large value by its content: GET and PUT, skv get and put, or OpenObjectAsync and PutObjectAsync");

    /// <returns>Null: it copies no head.</returns>
    public static Rejected? Refusal(KvRequest request) => CopiesHead(request) && UploadEndedBy(request) is null ? Copied : null;

    /// <returns>Null: the request is not the last write of an upload (<see cref="UploadCommit"/>).</returns>
    public static (ObjectHead Head, bool IsRepeated)? UploadEndedBy(KvRequest request) =>
        request.Type.Has(RequestTraits.SetsValue) ? ObjectHead.OfUploadEnd(request.Operands.Value) : null;

    private static bool CopiesHead(KvRequest request) =>
        request.Type.IsOperation ? HeadOf(request) is not null : PartCopiesHead(request);

    // A method of its own, so that a plain operation does not allocate the lambda's closure.
    private static bool PartCopiesHead(KvRequest request) =>
        request.Parts.Any(part => HeadOf(part) is { } head && !EndsUpload(request, head));

    private static bool EndsUpload(KvRequest request, ObjectHead head) =>
        request.Comparisons.Any(compare => compare.Key == ObjectKeys.Record(head.Id));

    private static ObjectHead? HeadOf(KvRequest request) =>
        request.Type.Has(RequestTraits.SetsValue | RequestTraits.RewritesValue)
            ? ObjectHead.Of(request.Operands.Value)
            : null;
}
