using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Routing;

/// <summary>Ends an upload: checks that its parts are kept for this key, then writes the head to the key.</summary>
/// <remarks>
/// <para>The second step is an ordinary write in the key's shard, so request ids, conditions and fencing tokens work
/// exactly as for a small value. A transaction over the key and the upload's record cannot do that: it is identified by
/// the record, which may differ in a retry, and it shows the fencing token to the record's shard, too.</para>
/// <para>The two steps need not be atomic. <see cref="ObjectCleaner"/> waits for an hour after it has given an object
/// up, and keeps the object if the key refers to it by then.</para>
/// </remarks>
/// <param name="write">A <see cref="Put"/> or <see cref="CompareAndSet"/>.</param>
/// <param name="level">The cluster's feature level.</param>
internal sealed class UploadCommit(KvWrite write, ObjectHead head, int level) : Gathering
{
    private bool isChecked;
    private KvReply? answer;

    public override bool IsScan => false;

    /// <summary>Far less than the cleaner's hour, whatever the request's deadline is.</summary>
    public override TimeSpan? Patience => TimeSpan.FromMinutes(5);

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) =>
        [new Get(ObjectKeys.Record(head.Id))];

    public override KvRequest? Take(int part, KvReply reply)
    {
        if (isChecked || reply is not (Found or NotFound))
        {
            answer = reply;
            return null;
        }

        // Earlier versions refuse the write in the same way, and the uploader then sends a transaction.
        if (level < FeatureLevels.UploadWrites || !IsKeptForKey(reply))
        {
            answer = ObjectRules.Copied;
            return null;
        }

        isChecked = true;
        return write is Put put
            ? put with { Value = head.Encode() }
            : (CompareAndSet)write with { Value = head.Encode() };
    }

    private bool IsKeptForKey(KvReply record) =>
        record is Found found && ObjectRecord.Decode(found.Value) == new ObjectRecord(write.Key, IsGivenUp: false);
}
