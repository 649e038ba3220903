using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Routing;

/// <summary>Only an upload makes a key's value an <see cref="ObjectHead"/>. The parts belong to the key that they were uploaded for: a copy of its head could be read for an hour, and
/// then lose them.</summary>
internal static class ObjectRules
{
    public static readonly Rejected Copied = new(
        RejectReason.IsObject,
        "the value only says where the parts of another, large value are, and would lose them; nothing was changed. Copy a large value by its content: GET and PUT, skv get and put, "
        + "or OpenObjectAsync and PutObjectAsync");

    /// <returns>Null: it copies no head.</returns>
    public static Rejected? Refusal(KvRequest request) => CopiesHead(request) && UploadEndedBy(request) is null ? Copied : null;

    /// <returns>Null: the request is not the last write of an upload (<see cref="UploadCommit"/>).</returns>
    public static (ObjectHead Head, bool IsRepeated)? UploadEndedBy(KvRequest request) => request switch
    {
        Put put => ObjectHead.OfUploadEnd(put.Value),
        CompareAndSet set => ObjectHead.OfUploadEnd(set.Value),
        _ => null,
    };

    private static bool CopiesHead(KvRequest request) => request switch
    {
        Batch batch => batch.Operations.Any(CopiesHead),
        PutMany many => many.Puts.Any(CopiesHead),
        Transaction transaction => transaction.Then.Concat(transaction.Else).Any(operation => HeadOf(operation) is { } head && !EndsUpload(transaction, head)),
        _ => HeadOf(request) is not null,
    };

    private static bool EndsUpload(Transaction transaction, ObjectHead head) => transaction.If.Any(compare => compare.Key == ObjectKeys.Record(head.Id));

    private static ObjectHead? HeadOf(KvRequest request) => request switch
    {
        Put put => ObjectHead.Of(put.Value),
        CompareAndSet set => ObjectHead.Of(set.Value),
        Append append => ObjectHead.Of(append.Value),
        _ => null,
    };
}
