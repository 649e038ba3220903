using ShardedKv.Engine.Failover;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Core.Routing;

/// <summary>One request between its arrival at the region and its answer. Owned and changed by the router alone.</summary>
/// <typeparam name="TClient">Whom the shell answers.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PendingRequest<TClient>
{
    internal PendingRequest(Correlation correlation, TClient client, KvRequest request, long deadline)
    {
        Correlation = correlation;
        Client = client;
        Request = request;
        Deadline = deadline;
    }

    /// <summary>Another one once its session is opened again.</summary>
    public Correlation Correlation { get; internal set; }

    public TClient Client { get; }

    public KvRequest Request { get; internal set; }

    /// <summary>What travels, encoded once: a stamped command for a write, the request itself for a read.</summary>
    public ReadOnlyMemory<byte> Bytes { get; internal set; }

    /// <summary>The group that was asked last; meaningless before the first attempt.</summary>
    public GroupId Group { get; internal set; }

    /// <summary>The key's shard; set with the first attempt.</summary>
    internal ShardId Shard { get; set; }

    /// <summary>The time that the session of a sent write names.</summary>
    internal LogTime OpenedAt { get; set; }

    /// <summary>Of a sent write whose session is that of its client.</summary>
    internal WriteNumber? Number { get; set; }

    public bool IsWrite => Request.IsWrite;

    /// <summary>A read that need not go to the leader.</summary>
    internal bool AnyReplica => !Request.MayBeHeld && Request.ReadAt is { AnyReplica: true };

    /// <summary>The shell gives it back to admission when it delivers the answer.</summary>
    internal AdmissionHold<TClient> Hold { get; init; }

    /// <summary>It has passed admission, and the <see cref="ShardCaller{TClient}"/> has it.</summary>
    internal bool IsStarted { get; set; }

    /// <summary>The request that this one is a part of; null if it is no part.</summary>
    internal PendingRequest<TClient>? Whole { get; init; }

    /// <summary>Gets the final reply in place of a client. The time is null if the router is closing.</summary>
    internal Action<KvReply, MonotonicTime?>? OnReply { get; init; }

    /// <summary>Set once a request that takes several steps has started.</summary>
    internal Coordinator? Coordinator { get; set; }

    /// <summary>A replica that was asked was not as new as the read asks for.</summary>
    internal bool WasTooStale { get; set; }

    /// <summary>Null unless this node is read-only, and may serve the read itself.</summary>
    internal OwnCopyRead? OwnCopy { get; set; }

    /// <summary>The shard's leader has been asked whether the read's session token can be valid.</summary>
    internal bool IsTokenQuestioned { get; set; }

    /// <summary>The last reply, if it said that the replica or its node has too much to do.</summary>
    private Busy? Overloaded { get; set; }

    /// <summary>The last reply said that the group does not serve the shard.</summary>
    private bool IsShardMoving { get; set; }

    internal long Deadline { get; }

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

    /// <summary>The write that a shard has refused because it arrived before this one.</summary>
    internal PendingRequest<TClient>? Follower { get; set; }

    /// <summary>The <see cref="Command.After"/> that <see cref="Bytes"/> contains.</summary>
    internal long After { get; set; }

    /// <summary>It keeps its session and sequence until it is answered, so a later write can name it.</summary>
    internal bool CanBeFollowed { get; set; }

    internal bool IsAnswered { get; private set; }

    internal NodeName? Target { get; set; }

    internal int Attempts { get; set; }

    /// <summary>An attempt at a write was given up, or answered in a way that leaves it open. It may have been applied, or may be yet.</summary>
    internal bool MayBeDone { get; private set; }

    /// <summary>A session of a time that is not known yet is taken by no shard.</summary>
    private bool CanBeDone => IsWrite && OpenedAt != SessionStamp.Unknown;

    /// <summary>No shard has taken the write under the session's time that it names, nor will any take a copy that is still on its way; with another it can be sent again.</summary>
    internal bool MayOpenAnew(KvReply reply) => reply is Rejected { ShardTime: not null } refused && refused.Reason switch
    {
        RejectReason.SessionInFuture => OpenedAt == SessionStamp.Unknown || Number is not null,
        RejectReason.SessionExpired => Number is not null && !MayBeDone,
        _ => false,
    };

    /// <summary>Its last attempt was held back by <see cref="MemberStanding.MayUse"/>.</summary>
    internal bool WaitsForLease { get; set; }

    /// <summary>Redirects followed since the last pause: a redirect costs no pause, a circle of them does.</summary>
    internal int Redirects { get; set; }

    internal bool InFlight { get; set; }

    /// <summary>When a read's <see cref="Bytes"/> were made, which is when the times in its turn were true.</summary>
    internal long EncodedAt { get; set; }

    /// <summary>When the newest attempt went out.</summary>
    internal long SentAt { get; set; }

    /// <summary>In flight: when to give the attempt up. Otherwise: when to try next.</summary>
    internal long WakeAt { get; set; }

    /// <summary>The answer when there is no time left.</summary>
    internal KvReply AtDeadline(RoutingView routes) => this switch
    {
        { MayBeDone: true } => new OutcomeUnknown(
            $"the deadline passed while a replica of {GroupIn(routes)} may still apply the write"),
        { Overloaded: { } busy } => new Busy(busy.RetryAfter),
        { WaitsForLease: true } => new Unavailable(
            "the deadline passed while this member waited for its membership lease, or for the key's group to revoke the "
            + "writes of a member that was replaced; this attempt did nothing"),
        { WasTooStale: true } or { OwnCopy.NeedsRecentData: true } => new TooStale(null),
        { Request: KvWrite { Id: not null } } =>
            new Unavailable($"{Obstacle(routes)}; this attempt did nothing{Unavailable.RetryAdvice}"),
        { IsWrite: true } => new Unavailable($"{Obstacle(routes)}; nothing was done"),
        _ => new Unavailable(Obstacle(routes)),
    };

    /// <summary>Names the group that was asked last, and its nodes.</summary>
    private string GroupIn(RoutingView routes) => Target is null ? "the key's group" : routes.Describe(Group);

    private string Obstacle(RoutingView routes) => IsShardMoving
        ? $"{GroupIn(routes)} did not serve the moving shard {Shard} before the deadline"
        : $"no leader answered for {GroupIn(routes)} before the deadline";

    /// <param name="first">Of the pauses, which double with each attempt.</param>
    internal void Pause(MonotonicTime now, TimeSpan first, TimeSpan max)
    {
        GiveUp();
        Redirects = 0;
        var pause = Math.Min(first.TotalMilliseconds * (1 << Math.Min(Attempts, 6)), max.TotalMilliseconds);
        WakeAt = Math.Min(Deadline, now.Milliseconds + (long)pause);
    }

    /// <summary>Drops the references to answered neighbors, so that a long chain of writes is not kept in memory.
    /// </summary>
    internal void MarkAnswered() => (IsAnswered, Predecessor, Follower) = (true, Predecessor, null);

    /// <summary>No answer to the attempt that is out is waited for any more.</summary>
    internal void GiveUp()
    {
        MayBeDone |= InFlight && CanBeDone;
        InFlight = false;
    }

    /// <summary>An answer that ends an attempt and not yet the request.</summary>
    internal void Refused(KvReply reply)
    {
        MayBeDone |= CanBeDone && reply is OutcomeUnknown or NotLeader { NothingDone: false };
        IsShardMoving = reply is WrongShard;
        Overloaded = reply is Busy busy && busy.RetryAfter >= RewriteLimits.Postponed.RetryAfter ? busy : null;
        InFlight = false;
    }
}
