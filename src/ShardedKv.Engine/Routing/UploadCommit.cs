using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Routing;

/// <summary>Ends an upload: checks that its parts are kept for this key, then writes the head to the key.</summary>
/// <remarks>
/// <para>The last step is an ordinary write in the key's shard, so request IDs, conditions and fencing tokens work
/// exactly as for a small value. A transaction over the key and the upload's record cannot do that: it is identified by
/// the record, which may differ in a retry, and it presents the fencing token to the record's shard too.</para>
/// <para>The steps need not be atomic. <see cref="ObjectCleaner"/> waits for an hour after it has marked an object as
/// abandoned, and keeps the object if the key refers to it by then.</para>
/// </remarks>
/// <param name="write">A <see cref="Put"/> or <see cref="CompareAndSet"/>.</param>
/// <param name="upload">The head that the write's value holds, and whether the upload repeats an earlier one.</param>
internal sealed class UploadCommit(KvWrite write, (ObjectHead Head, bool IsRepeated) upload) : Coordinator
{
    private readonly Key record = ObjectKeys.Record(upload.Head.Id);
    private TransactionStep? commitProbe;
    private Step step;
    private KvReply? answer;

    private enum Step
    {
        ReadsRecord,
        LooksForTransaction,
        Writes,
    }

    public override bool IsScan => false;

    /// <summary>Each step must take far less than the cleaner's hour, whatever the request's deadline is.</summary>
    public override TimeSpan? StepTimeout => TimeSpan.FromMinutes(5);

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        commitProbe = upload.IsRepeated && write.Id is { } id ? CommitProbeFor(id, configuration, hashing) : null;
        return [new Get(record)];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        switch (step, reply)
        {
            case (Step.ReadsRecord, Found found) when IsKeptForKey(found):
                step = commitProbe is null ? Step.Writes : Step.LooksForTransaction;
                return commitProbe ?? WriteOfHead();
            case (Step.LooksForTransaction, StepDone):
                step = Step.Writes;
                return WriteOfHead();
            case (Step.ReadsRecord, Found or NotFound):
                answer = ObjectRules.Copied;
                return null;
            default:
                answer = reply;
                return null;
        }
    }

    /// <summary>Builds a step that detects whether the first attempt was committed as a transaction, as it was
    /// below <see cref="FeatureLevels.UploadWrites"/>. The step changes nothing, and is refused if that transaction's
    /// commit has used its ID.</summary>
    private TransactionStep CommitProbeFor(RequestId id, Configuration configuration, KeyHashing hashing)
    {
        var alive = ObjectKeys.Alive(upload.Head.Id);
        var keys = new Transaction([], [new Get(record), new Get(write.Key), new Get(alive)], []);
        var decider = TransactionPart.Split(keys, configuration, hashing).Last();
        var name = SessionStamp.TransactionId(id, record);
        return new(decider.Key, StepKind.Ask, name) { Id = SessionStamp.StepId(name, (int)StepKind.Commit) };
    }

    private KvWrite WriteOfHead() => write.WithValue(upload.Head.Encode());

    private bool IsKeptForKey(Found found) =>
        ObjectRecord.Decode(found.Value) == new ObjectRecord(write.Key, IsGivenUp: false);
}
