using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Sends a request to the group that has its shard, and retries it until it is answered or its deadline has
/// passed.</summary>
/// <remarks>
/// <para>Every attempt of a write has the same session and sequence number, so a retry is always safe. A write gets a
/// new session only after the shard has refused the session's opening time and no earlier attempt can be
/// applied.</para>
/// <para>A read that any replica may serve goes to this node's replica first, and to the leader if that replica cannot
/// serve it. On a read-only node, <see cref="LocalReplicaRead"/> chooses the targets.</para>
/// <para>All calls are made on the router's thread. Admission begins a client's request with <see cref="Start"/>, and
/// coordinators and watches begin theirs with <c>Call</c>. The router then calls <see cref="Replied"/> for each reply,
/// <see cref="Retry"/> when a backoff or timeout ends, and <see cref="Expire"/> at the deadline. Every request ends
/// through the outbox.</para>
/// </remarks>
internal sealed class ShardCaller<TClient>(
    RouterOptions options,
    RoutingView routes,
    RequestTable<TClient> table,
    RouterOutbox<TClient> outbox,
    RegionSessions sessions,
    KnownLeaders leaders)
{
    /// <summary>How long a deferred write waits for another write. This is far less than the time after which a shard
    /// starts to recover an unfinished transaction itself.</summary>
    public const long DeferredMillisecondsMax = 400;

    /// <summary>The leader holds the retry of a read until its keys are unlocked, so the first retries need no pause.
    /// </summary>
    private const int EagerReadAttemptsMax = 2;

    private const int RedirectsMax = 3;

    /// <summary>A commit with joined parts stops waiting for locks after this many attempts. Its leader reserves no
    /// keys for it, because reservations in several shards could deadlock.</summary>
    private const int JoinedAttemptsMax = 4;

    /// <summary>The deferred writes, which wait to be sent with another write to their group.</summary>
    private readonly Dictionary<GroupId, List<PendingRequest<TClient>>> _deferred = [];

    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    /// <summary>The groups that leave this caller's attempts unanswered.</summary>
    public SilentGroups Silent { get; } = new();

    /// <summary>Whether a write that starts now can tell its shard to apply it after this one.</summary>
    public bool CanFollow(PendingRequest<TClient> write, MonotonicTime now) => sessions.IsInCurrentSession(write, now);

    /// <summary>Whether this node has a read-only replica of the group.</summary>
    public bool HasReadOnlyReplica(GroupId group) =>
        leaders.ReadOnlyHost(routes.Meta.Placements.GetValueOrDefault(group)) is not null;

    /// <summary>Starts a request that has been admitted, and is in the table.</summary>
    public void Start(PendingRequest<TClient> request, MonotonicTime now)
    {
        request.IsStarted = true;
        Attempt(request, now);
    }

    /// <summary>Starts an internal request, which skips admission.</summary>
    public void Call(PendingRequest<TClient> request, MonotonicTime now)
    {
        table.Add(request);
        if (request.ParentRequest is not null && now.Milliseconds >= request.Deadline)
        {
            outbox.Complete(request, request.ReplyAtDeadline(routes), now);
        }
        else if (RequestRules.Refusal(request.Request, routes.Meta) is { } reason)
        {
            outbox.Complete(request, Rejections.Of(reason), now);
        }
        else
        {
            Start(request, now);
        }
    }

    /// <summary>Starts a request that has no client, and passes its reply to a callback.</summary>
    public PendingRequest<TClient> Call(
        KvRequest request, long deadline, Action<KvReply, MonotonicTime> onReply, MonotonicTime now)
    {
        var pending = table.NewInternal(request, deadline, (reply, at) => onReply(reply, at ?? default));
        Call(pending, now);
        return pending;
    }

    /// <summary>Starts a background write. It is sent with the next write to its shard, and so shares that write's
    /// messages, log entry, fsyncs and the shard's own rows. After half of <see cref="DeferredMillisecondsMax"/>, any
    /// write to its group will do, and at the end it is sent alone.</summary>
    public void CallWithNextWrite(PendingRequest<TClient> write, MonotonicTime now)
    {
        table.Add(write);
        (write.IsStarted, write.WakeAt) = (true, now.Milliseconds + DeferredMillisecondsMax);
        var assignment = routes.ShardOf(write.Request);
        write.Shard = assignment.Shard;
        (_deferred.GetValueOrDefault(assignment.Group) ?? (_deferred[assignment.Group] = [])).Add(write);
    }

    /// <summary>Handles a replica's reply to an attempt.</summary>
    public void Replied(PendingRequest<TClient> request, KvReply reply, MonotonicTime now)
    {
        request.EndAttempt(reply);
        request.LocalRead?.RecordReply(request.Target, reply);
        sessions.RecordReply(request, reply, now);
        switch (reply)
        {
            case WrongShard or KeyLocked when request.Request is ShardQuery { SpansShards: true }:
                SplitUp(request, now);
                break;
            case WrongShard when request.LocalRead is { } own && request.Target == own.Self
                && own.NextGroup(routes, request.Request) is { } group:
                request.Group = group;
                Send(request, own.Self, now);
                break;
            case Rejected when request.MayReopenSession(reply):
                ReopenSession(request, now);
                break;
            case NotLeader notLeader:
                Redirect(request, notLeader.Hint, now);
                break;
            case TooStale stale:
                TightenBound(request, now);
                request.WasTooStale = true;
                Redirect(request, stale.Hint ?? leaders.Of(request.Group), now);
                CheckSessionToken(request, now);
                break;
            case TokenUnknown when request.Request.Holding is { } token:
                ConfirmToken(request, token, now);
                break;
            case KeyLocked when request.Attempts >= JoinedAttemptsMax
                && request.Request is TransactionStep { Joined: [_, ..], GivesUp: false }:
                GiveUpJoining(request, now);
                break;
            case OutOfOrder:
                request.Predecessor?.Successor = request;
                BackOff(request, now);
                break;
            case Unavailable:
                // The node or its replica is gone. If it stayed the cached leader, this node could not reach the
                // group's keys until it came back.
                leaders.Forget(request.Group, request.Target);
                BackOff(request, now);
                break;
            case var _ when FinalReply.Of(request, reply, now) is { } answer:
                if (request is { Request: CutStep, Target: { } leader })
                {
                    // If each step first waited for a leader that has just stopped, the cut would run out of time.
                    leaders.Learn(request.Group, leader);
                }

                outbox.Complete(request, answer, now);
                break;
            case KeyLocked { ShardTime: not null } when !request.IsWrite && request.Attempts <= EagerReadAttemptsMax:
                Attempt(request, now);
                break;
            default:
                request.BackOff(now, options.RetryPause, options.PauseMaxAfter(reply, request.Attempts));
                break;
        }
    }

    /// <summary>Records a group's leader. If it is new, the group's outstanding requests are resent to it at
    /// once.</summary>
    public void LeaderKnown(GroupId group, NodeName leader, MonotonicTime now)
    {
        if (!leaders.Learn(group, leader))
        {
            return;
        }

        foreach (var request in table.InOrder())
        {
            if (request.Attempts > 0 && request.Group == group && request.Target != leader
                && request is not { AnyReplica: true, InFlight: true })
            {
                Attempt(request, now);
            }
        }
    }

    /// <summary>Gives up the attempts that were sent to a node, without waiting for them to time out.</summary>
    public void NodeLost(NodeName node, MonotonicTime now)
    {
        leaders.ForgetNode(node);
        foreach (var request in table.InOrder())
        {
            if (request.InFlight && request.Target == node)
            {
                BackOff(request, now);
            }
        }
    }

    /// <summary>Makes the next attempt, because the request's backoff has ended or its attempt has timed out.</summary>
    public void Retry(PendingRequest<TClient> request, MonotonicTime now)
    {
        if (request.InFlight && !request.Request.MayBeHeld)
        {
            leaders.Forget(request.Group, request.Target);
        }

        Attempt(request, now);
    }

    /// <summary>Ends a request whose deadline has passed.</summary>
    public void Expire(PendingRequest<TClient> request, MonotonicTime now)
    {
        // Forget a silent leader here too. Otherwise requests whose deadlines are shorter than the attempt timeout
        // would go to a lost leader forever.
        if (request.InFlight && !request.Request.MayBeHeld
            && now.Milliseconds - request.SentAt >= options.AttemptTimeoutOn(Links).TotalMilliseconds / 2)
        {
            leaders.Forget(request.Group, request.Target);
        }

        request.AbandonAttempt();
        outbox.Complete(request, request.ReplyAtDeadline(routes), now);
    }

    private void Attempt(PendingRequest<TClient> request, MonotonicTime now)
    {
        var assignment = routes.ShardOf(request.Request);
        request.WaitsForLease = request.Request is not ReleaseLock { RevokesWriter: true }
            && options.LeaseStatus?.Invoke().MayUse(assignment.Shard, now) == false;
        if (request.WaitsForLease)
        {
            BackOff(request, now);
            return;
        }

        // Each shard must wait separately until it has revoked the writes of a replaced member.
        if (request.Request is ShardQuery { SpansShards: true }
            && options.LeaseStatus?.Invoke() is { Unrevoked.IsEmpty: false })
        {
            SplitUp(request, now);
            return;
        }

        if (request.Attempts == 0)
        {
            request.Shard = assignment.Shard;
            if (!sessions.TryEncode(request, routes.Meta.FeatureLevel, now))
            {
                outbox.Complete(request, new Busy(options.RetryPauseMax), now);
                return;
            }
        }

        request.Group = assignment.Group;
        var placement = routes.Meta.Placements.GetValueOrDefault(request.Group);
        if (request is { WasTooStale: true, LocalRead: { } own } && own.IsCutOff(placement))
        {
            outbox.Complete(request, new TooStale(null), now);
            return;
        }

        if (TargetOf(request, placement) is not { } target)
        {
            BackOff(request, now);
            return;
        }

        RegionSessions.UpdateOrder(request);
        request.AbandonAttempt();
        request.Attempts++;
        Send(request, target, now);
        if (request.Successor is { InFlight: false, IsAnswered: false } follower)
        {
            Attempt(follower, now);
        }

        if (request.IsWrite && _deferred.Count > 0 && _deferred.Remove(request.Group, out var deferred))
        {
            SendDeferred(deferred, request, now);
        }
    }

    /// <param name="deferred">It is not in <see cref="_deferred"/>, so the attempts here send no further ones.</param>
    private void SendDeferred(List<PendingRequest<TClient>> deferred, PendingRequest<TClient> sent, MonotonicTime now)
    {
        deferred.RemoveAll(write =>
        {
            var isGone = write is not { Attempts: 0, IsAnswered: false };
            var goes = write.Shard == sent.Shard || write.WakeAt - now.Milliseconds <= DeferredMillisecondsMax / 2;
            if (goes && !isGone)
            {
                Attempt(write, now);
            }

            return goes || isGone;
        });
        if (deferred.Count > 0)
        {
            _deferred[sent.Group] = deferred;
        }
    }

    private NodeName? TargetOf(PendingRequest<TClient> request, Placement? placement)
    {
        if (!request.AnyReplica || leaders.ReadOnlyHost(placement) is not { } self)
        {
            return leaders.ChooseTarget(request.Group, placement, request.AnyReplica, request.Attempts);
        }

        request.LocalRead ??= new LocalReplicaRead(self, request.Request.ReadAt!);
        return request.LocalRead.ShouldAskSelf(request.Target, request.Redirects)
            ? self
            : leaders.ChooseTarget(request.Group, placement, anyReplica: false, request.LocalRead.VoterAttempts);
    }

    private void Send(PendingRequest<TClient> request, NodeName target, MonotonicTime now)
    {
        request.LocalRead?.SentTo(target);
        request.Target = target;
        request.InFlight = true;
        request.SentAt = now.Milliseconds;
        var timeout = options.TimeoutOf(request.Request, request.Bytes.Length, request.Attempts, Links);
        request.WakeAt = Math.Min(request.Deadline, now.Milliseconds + (long)timeout.TotalMilliseconds);
        Silent.Asked(request.Group, request.Request, now);
        outbox.Send(request, target);
    }

    private void Redirect(PendingRequest<TClient> request, NodeName? leader, MonotonicTime now)
    {
        if (leader is { } other && other != request.Target && request.Redirects < RedirectsMax)
        {
            request.Redirects++;
            leaders.Learn(request.Group, other);
            Attempt(request, now);
        }
        else
        {
            leaders.Forget(request.Group, request.Target);
            BackOff(request, now);
        }
    }

    /// <summary>Upgrades a read with a short staleness bound to a linearizable read, which meets every bound, after its
    /// second refusal. A replica needs two round trips to learn how recent it is, so it can never meet a bound that is
    /// about as short.</summary>
    /// <remarks>The threshold does not use the measured round trips, because they lag behind a link that slows
    /// down.</remarks>
    private void TightenBound(PendingRequest<TClient> read, MonotonicTime now)
    {
        if (read is { WasTooStale: true, Request.ReadAt: ReadTier.BoundedTier bound }
            && bound.StalenessMax <= 3 * AdaptiveTimeouts.RoundTripMax)
        {
            read.Request = read.Request.WithTier(ReadTier.Linearizable);
            sessions.TryEncode(read, routes.Meta.FeatureLevel, now);
        }
    }

    /// <summary>Resends a write under a new stamp, after the shard has refused its session's opening time and reported
    /// the time to use.</summary>
    private void ReopenSession(PendingRequest<TClient> request, MonotonicTime now)
    {
        table.Renumber(request);
        request.Attempts = 0;
        sessions.DiscardSession(request);
        Attempt(request, now);
    }

    /// <summary>Sends the commit again under the same stamp, so that at most one of its copies takes effect.</summary>
    private void GiveUpJoining(PendingRequest<TClient> commit, MonotonicTime now)
    {
        commit.Request = (TransactionStep)commit.Request with { GivesUp = true };
        commit.Bytes = CommandCodec.Encode(
            CommandCodec.Decode(commit.Bytes) with { Request = commit.Request, Level = CommandLevel.Of(commit.Bytes) });
        Attempt(commit, now);
    }

    /// <summary>Holds a write back while the lock's shard is asked whether the fencing token is its holder's, and then
    /// resends the write with the result.</summary>
    private void ConfirmToken(PendingRequest<TClient> write, LockToken token, MonotonicTime now)
    {
        write.WakeAt = write.Deadline;
        Call(TokenConfirmation.QueryFor(token), write.Deadline, Confirmed, now);

        void Confirmed(KvReply answer, MonotonicTime at)
        {
            if (table.Find(write.Correlation) == write && TokenConfirmation.CheckResult(token, answer) is { } verdict)
            {
                write.Bytes = TokenConfirmation.With(write.Bytes, verdict);
                Attempt(write, at);
            }
        }
    }

    /// <summary>Asks the leader whether a session read's token is ahead of the shard, once the read has no other
    /// replica to try. If it is, the read ends at once, because no retry could serve it. The read's attempts continue
    /// in the meantime.</summary>
    private void CheckSessionToken(PendingRequest<TClient> read, MonotonicTime now)
    {
        if (read.InFlight || read.IsTokenChecked || read.Request.ReadAt is not ReadTier.SessionTier session)
        {
            return;
        }

        // A read-only node that is cut off ends the read early, so these checks would pile up until their deadlines.
        if (read.LocalRead is { } own && read.Target == own.Self)
        {
            return;
        }

        if (read.Request is ShardQuery { SpansShards: true })
        {
            SplitUp(read, now);
            return;
        }

        read.IsTokenChecked = true;
        Call(TokenAhead.RevisionProbe(routes.ShardOf(read.Request)), read.Deadline, Evaluate, now);

        void Evaluate(KvReply answer, MonotonicTime at)
        {
            if (table.Find(read.Correlation) == read
                && TokenAhead.OfRead(session.Token, read.Shard, answer) is { } refusal)
            {
                outbox.Complete(read, refusal, at);
            }
        }
    }

    /// <summary>Ends a read of several shards with <see cref="WrongShard"/>, which makes its coordinator ask each shard
    /// separately. That is needed because a moved shard is in another group, the shards may never be free of locks all
    /// at once, and a session token is checked for one shard at a time.</summary>
    private void SplitUp(PendingRequest<TClient> read, MonotonicTime now) =>
        outbox.Complete(read, new WrongShard(routes.Configuration.Number), now);

    private void BackOff(PendingRequest<TClient> request, MonotonicTime now) =>
        request.BackOff(now, options.RetryPause, options.RetryPauseMax);
}
