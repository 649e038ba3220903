using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Holds the state of one request from its arrival at the router until its reply. Only the router changes
/// it.</summary>
/// <typeparam name="TClient">The handle by which the router's host delivers a reply.</typeparam>
internal sealed class PendingRequest<TClient>
{
    internal PendingRequest(Correlation correlation, TClient client, KvRequest request, long deadline)
    {
        Correlation = correlation;
        Client = client;
        Request = request;
        Deadline = deadline;
    }

    /// <summary>Matches replies to this request. It changes when the request's session is reopened.</summary>
    public Correlation Correlation { get; internal set; }

    public TClient Client { get; }

    public KvRequest Request { get; internal set; }

    /// <summary>The encoded message that the attempts send: a stamped command for a write, or the request itself for a
    /// read.</summary>
    public ReadOnlyMemory<byte> Bytes { get; internal set; }

    /// <summary>The group that was asked last; meaningless before the first attempt.</summary>
    public GroupId Group { get; internal set; }

    /// <summary>The key's shard; set with the first attempt.</summary>
    internal ShardId Shard { get; set; }

    /// <summary>The opening time of the session that the encoded write names.</summary>
    internal LogTime OpenedAt { get; set; }

    /// <summary>The client's own number for the write; null unless the write is sent under the client's
    /// session.</summary>
    internal WriteNumber? Number { get; set; }

    public bool IsWrite => Request.IsWrite;

    /// <summary>Whether this is a read that need not go to the leader.</summary>
    internal bool AnyReplica => !Request.MayBeHeld && Request.ReadAt is { AnyReplica: true };

    /// <summary>The resources that the request holds. The router's host returns them to admission when it delivers the
    /// reply.</summary>
    internal AdmissionHold<TClient> Hold { get; set; }

    /// <summary>Whether the request has passed admission, and is now with the
    /// <see cref="ShardCaller{TClient}"/>.</summary>
    internal bool IsStarted { get; set; }

    /// <summary>The coordinated request that this one is a part of; null if it is not a part.</summary>
    internal PendingRequest<TClient>? ParentRequest { get; init; }

    /// <summary>How many of its parts are in the router's table.</summary>
    internal int OpenParts { get; set; }

    /// <summary>The silent group for which the request was last held back before its start; null if there was none.
    /// </summary>
    internal GroupId? Blocker { get; set; }

    /// <summary>If set, this callback gets the final reply instead of the client. Its time is null if the router is
    /// closing.</summary>
    internal Action<KvReply, MonotonicTime?>? OnReply { get; init; }

    /// <summary>Set once a request that takes several steps has started.</summary>
    internal Coordinator? Coordinator { get; set; }

    /// <summary>Whether a replica has refused the read because its data was older than the read allows.</summary>
    internal bool WasTooStale { get; set; }

    /// <summary>Null unless this node is read-only, and may serve the read itself.</summary>
    internal LocalReplicaRead? LocalRead { get; set; }

    /// <summary>Whether the shard's leader has been asked if the read's session token can be valid.</summary>
    internal bool IsTokenChecked { get; set; }

    /// <summary>The last reply, if it reported an overloaded replica or node; otherwise null.</summary>
    private Busy? Overloaded { get; set; }

    /// <summary>Whether the last reply said that the group does not serve the shard.</summary>
    private bool IsShardMoving { get; set; }

    /// <summary>The deadline, in the milliseconds of <see cref="MonotonicTime"/>.</summary>
    internal long Deadline { get; }

    /// <summary>The write's sequence number in the region's session; null if it does not use that session.</summary>
    internal SessionTicket? Ticket { get; set; }

    /// <summary>The nearest unanswered write that this one must not overtake; null if there is none.</summary>
    internal PendingRequest<TClient>? Predecessor
    {
        get
        {
            while (field is { IsAnswered: true })
            {
                field = field.Predecessor;
            }

            return field;
        }
        set;
    }

    /// <summary>A later write that the shard refused because it arrived before this one. It is resent right after this
    /// write's next attempt.</summary>
    internal PendingRequest<TClient>? Successor { get; set; }

    /// <summary>The <see cref="Command.After"/> that <see cref="Bytes"/> contains.</summary>
    internal long After { get; set; }

    /// <summary>Whether the write keeps its session and sequence number until it is answered, so that a later write can
    /// name it as its predecessor.</summary>
    internal bool CanBeFollowed { get; set; }

    internal bool IsAnswered { get; private set; }

    internal NodeName? Target { get; set; }

    internal int Attempts { get; set; }

    /// <summary>Whether an attempt of the write was abandoned, or got a reply that leaves its outcome unknown. The
    /// write may then have been applied, or may still be. Once set, this stays set.</summary>
    internal bool MayBeApplied { get; private set; }

    /// <summary>Whether a shard could apply the request. Every shard refuses a session whose opening time is
    /// unknown.</summary>
    private bool CanBeApplied => IsWrite && OpenedAt != SessionStamp.Unknown;

    /// <summary>Whether the write can safely be resent with another opening time for its session. That requires that no
    /// shard has applied it under the present time, and that none will apply a copy that is still in transit.</summary>
    internal bool MayReopenSession(KvReply reply) =>
        reply is Rejected { ShardTime: not null } refused && refused.Reason switch
        {
            RejectReason.SessionInFuture => OpenedAt == SessionStamp.Unknown || Number is not null,
            RejectReason.SessionExpired => Number is not null && !MayBeApplied,
            _ => false,
        };

    /// <summary>Whether the last attempt was held back by <see cref="MemberLeaseState.MayUse"/>.</summary>
    internal bool WaitsForLease { get; set; }

    /// <summary>The redirects followed since the last backoff. They are followed at once, and counted so that a cycle
    /// of them ends in a backoff.</summary>
    internal int Redirects { get; set; }

    /// <summary>Whether an attempt has been sent, and its reply is still awaited.</summary>
    internal bool InFlight { get; set; }

    /// <summary>When a read's <see cref="Bytes"/> were encoded. The durations in its <c>ReadTurn</c> count from this
    /// moment.</summary>
    internal long EncodedAt { get; set; }

    /// <summary>When the newest attempt was sent, in monotonic milliseconds.</summary>
    internal long SentAt { get; set; }

    /// <summary>When the attempt in flight times out or, if there is none, when the next attempt is due.</summary>
    internal long WakeAt { get; set; }

    /// <summary>Returns the reply for a request whose deadline has passed.</summary>
    internal KvReply ReplyAtDeadline(RoutingView routes) => this switch
    {
        { MayBeApplied: true } => new OutcomeUnknown(
            $"the deadline passed while a replica of {GroupIn(routes)} may still apply the write"),
        { Overloaded: { } busy } => new Busy(busy.RetryAfter),
        { WaitsForLease: true } => new Unavailable(
            "the deadline passed while this member waited for its membership lease, or for the key's group to revoke the "
            + "writes of a member that was replaced; this attempt did nothing"),
        { WasTooStale: true } or { LocalRead.NeedsRecentData: true } => new TooStale(null),
        { Request.Identity: not null } =>
            new Unavailable($"{DescribeTimeout(routes)}; this attempt did nothing{Unavailable.RetryAdvice}"),
        { IsWrite: true } => new Unavailable($"{DescribeTimeout(routes)}; nothing was done"),
        _ => new Unavailable(DescribeTimeout(routes)),
    };

    /// <summary>Names the group that was asked last, and its nodes.</summary>
    private string GroupIn(RoutingView routes) =>
        (Target is null ? Blocker : Group) is { } group ? routes.Describe(group) : "the key's group";

    private string DescribeTimeout(RoutingView routes) => !IsStarted && routes is { IsKnown: true, IsOpen: false }
        ? "the cluster serves nothing until the restore of a backup has ended"
        : IsShardMoving
        ? $"{GroupIn(routes)} did not serve the moving shard {Shard} before the deadline"
        : $"no leader answered for {GroupIn(routes)} before the deadline";

    /// <summary>Abandons the attempt in flight, if any, and schedules the next one with exponential backoff.</summary>
    /// <param name="first">The base delay, which doubles with each attempt.</param>
    internal void BackOff(MonotonicTime now, TimeSpan first, TimeSpan max)
    {
        AbandonAttempt();
        Redirects = 0;
        var pause = Math.Min(first.TotalMilliseconds * (1 << Math.Min(Attempts, 6)), max.TotalMilliseconds);
        WakeAt = Math.Min(Deadline, now.Milliseconds + (long)pause);
    }

    /// <summary>Drops the references to answered neighbors, so that a long chain of writes is not kept in memory.
    /// </summary>
    internal void MarkAnswered() => (IsAnswered, Predecessor, Successor) = (true, Predecessor, null);

    /// <summary>Stops waiting for the attempt in flight. The outcome of a write is unknown from then on.</summary>
    internal void AbandonAttempt()
    {
        MayBeApplied |= InFlight && CanBeApplied;
        InFlight = false;
    }

    /// <summary>Records that a reply has ended the current attempt. It is called for every reply, including a
    /// successful one, and does not end the request.</summary>
    internal void EndAttempt(KvReply reply)
    {
        MayBeApplied |= CanBeApplied && reply is OutcomeUnknown or NotLeader { NothingDone: false };
        IsShardMoving = reply is WrongShard;
        Overloaded = reply is Busy busy && busy.RetryAfter >= RewriteLimits.Postponed.RetryAfter ? busy : null;
        InFlight = false;
    }
}
