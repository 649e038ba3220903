using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Batches;

/// <summary>Reads keys of several shards as a consistent snapshot.</summary>
/// <remarks>The keys are read repeatedly until two consecutive reads agree, which proves that all keys had these values
/// at one moment between the reads. Only the later one has to be current, so the first goes to the nearest replicas,
/// and usually costs no round trip. If the keys keep changing or stay locked, a transaction reads them instead, and its
/// locks keep writers out. If a shard does not answer, its keys get a failure, and the other keys are returned without
/// the snapshot guarantee.</remarks>
internal sealed class SnapshotReadCoordinator(GetMany whole, Func<SessionId> newId) : Coordinator
{
    /// <summary>After this many current reads a transaction takes over. Reads are tried first because a transaction
    /// writes to the log of every shard.</summary>
    private const int ReadsMax = 4;

    /// <summary>How often a read tries a locked key, which takes about a tenth of a second. A read that waits longer
    /// finds the key changed, and the next read would wait again, whereas a transaction waits only once.</summary>
    private const int AttemptsWhileLocked = 4;

    private static readonly Unavailable NoSnapshot = new(
        "a consistent snapshot of the keys could not be read: they keep changing, or a shard did not answer in time");

    private Configuration configuration = Configuration.Empty;
    private KeyHashing hashing;
    private Coordinator inner = new GetManyCoordinator(whole);
    private GetManyCoordinator? before;
    private int reads = 1;
    private bool isTooLarge;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    /// <summary>A shard that does not answer the first read must not use up the time of the others.</summary>
    public override TimeSpan? StepTimeout => reads == 0 ? TimeAllowed / 8 : null;

    public override int? LockedAttemptsMax =>
        inner is GetManyCoordinator && !isTooLarge ? AttemptsWhileLocked : inner.LockedAttemptsMax;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        (this.configuration, this.hashing) = (configuration, hashing);
        if (whole.Keys.DistinctBy(key => configuration.Find(RoutingKey.Of(key.Span, hashing))!.Shard).Skip(1).Any())
        {
            // An eventual read would report a key as expired by its replica's clock, which may be too early.
            (inner, reads) = (new GetManyCoordinator(whole with { Tier = ReadTier.Session(SessionToken.Empty) }), 0);
        }

        return inner.Begin(configuration, hashing);
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        var next = Delegate(inner, part, reply);
        if (inner.Answer is null)
        {
            return next;
        }

        switch (inner.Answer)
        {
            case var _ when reads == 0:
                (before, reads) = (inner is GetManyCoordinator { HasFailed: false } stale ? stale : null, 1);
                Ask(new GetManyCoordinator(whole));
                break;
            case ManyAnswered when inner is GetManyCoordinator { IsBlockedByLocks: true } && !isTooLarge:
            case OutcomeUnknown when inner is TwoPhaseCommit { HasLostReplies: true }:
                Ask(Transaction());
                break;
            case ManyAnswered when inner is GetManyCoordinator read && !read.IsFromOneSnapshot && !read.HasFailed
                && !(before is not null && read.IsUnchangedSince(before)):
                before = read;
                Ask(++reads <= ReadsMax ? new GetManyCoordinator(whole) : Transaction());
                break;
            case TransactionRefused { Why.Reason: RejectReason.BatchBounds } when !isTooLarge && reads <= ReadsMax:
                // The values are too large for a transaction, but the remaining plain reads may still succeed.
                isTooLarge = true;
                Ask(new GetManyCoordinator(whole));
                break;
            case TransactionDone done:
                answer = new ManyAnswered(done.Replies) { Seen = done.Seen };
                break;
            case ManyAnswered many:
                answer = many;
                break;
            case var refusal:
                // The client sent a read, so it should not see a transaction's errors. Only the error that the values
                // are too large is passed on.
                KvReply why = refusal is TransactionRefused { Why: { Reason: RejectReason.BatchBounds } bounds }
                    ? bounds with { Mark = null }
                    : NoSnapshot;
                answer = new ManyAnswered([.. whole.Keys.Select(_ => why)]);
                break;
        }

        return null;
    }

    private TransactionCoordinator Transaction() =>
        new(new Transaction([], [.. whole.Keys.Select(key => new Get(key))], []), newId);

    private void Ask(Coordinator next)
    {
        inner = next;
        (inner.Links, inner.TimeAllowed, inner.Level) = (Links, TimeAllowed, Level);
        foreach (var (place, part) in inner.Begin(configuration, hashing).Index())
        {
            PendingParts.Enqueue((place, part));
        }
    }
}
