using System.ComponentModel;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Core.Routing;

/// <summary>
/// Takes a request to the leader of the group that owns its key and stays with it until it is answered or its deadline has
/// passed. Every attempt of a write carries the same bytes, session and sequence, so that asking again is always safe. A read that any
/// replica may serve goes to the node's own first, and to the leader when that cannot.
/// </summary>
/// <remarks>Pure: time comes in with each call, effects are taken with <see cref="TryNextEffect"/>. One caller at a time.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Router<TClient>
{
    private const int RedirectsMax = 3;
    private const string NoWallClock = "Leave out the wall clock: the router learns the time from the replies.";

    private readonly RouterOptions _options;
    private readonly RequestTable<TClient> _pending;
    private readonly RegionSessions _sessions;
    private readonly KnownLeaders _leaders;
    private readonly Queue<RoutingEffect<TClient>> _effects = new();
    private readonly WatchTable<TClient> _watches;
    private readonly Func<SessionId> _newId;
    private MetaState? _meta;
    private Configuration _configuration = Configuration.Empty;
    private int _scans;

    /// <param name="options">Bounds and times.</param>
    /// <param name="newSession">Gives identifiers that no other session anywhere has.</param>
    /// <param name="local">The node whose replicas are the nearest; null: none is.</param>
    /// <param name="firstNumber">Requests are numbered from there on. To be far from those of the node's earlier processes: what these have sent may be answered yet, to
    /// this one, which would take it for the answer to a request of its own.</param>
    public Router(RouterOptions options, Func<SessionId> newSession, NodeName? local = null, long firstNumber = 0)
    {
        _pending = new RequestTable<TClient>(firstNumber);
        _options = options;
        _leaders = new KnownLeaders(local);
        _newId = newSession;
        _sessions = new RegionSessions(options, newSession);
        _watches = new WatchTable<TClient>(
            options, AskItself, (request, reply) => _effects.Enqueue(new(request, null, reply)));
    }

    /// <summary>The clients that wait for changes.</summary>
    internal WatchTable<TClient> Watches => _watches;

    public int Waiting => _pending.Count + _watches.Count;

    public ConfigNumber ConfigurationAt => _configuration.Number;

    public bool TryNextEffect(out RoutingEffect<TClient> effect) => _effects.TryDequeue(out effect);

    /// <returns>Why the request can never be done; null if it can.</returns>
    internal Rejected? RefusalOf(KvRequest request) => RequestRules.Refusal(request, _meta?.Limits);

    /// <returns>The group that has the request's first key; null while no configuration is known.</returns>
    internal GroupId? GroupOf(KvRequest request) => _meta is null || _configuration.Number.Value == 0
        ? null
        : _configuration.Find(request.PlaceBy(_meta.Limits.Hashing))?.Group;

    /// <summary>Takes over a newer state of the meta group; requests that waited for a route go out.</summary>
    public void Configure(MetaState meta, MonotonicTime now)
    {
        if (_meta is not null && meta.Version <= _meta.Version)
        {
            return;
        }

        _meta = meta;
        if (!meta.Configurations.IsEmpty && meta.Configurations[^1].Number.Value > _configuration.Number.Value)
        {
            _configuration = meta.Configurations[^1];
            foreach (var request in _pending.InOrder())
            {
                if (!request.InFlight)
                {
                    Attempt(request, now);
                }
            }
        }
    }

    /// <summary>A group's leader is known to be on <paramref name="leader"/>: what waits for that group goes there at once.</summary>
    public void LeaderKnown(GroupId group, NodeName leader, MonotonicTime now)
    {
        if (!_leaders.Learn(group, leader))
        {
            return;
        }

        foreach (var request in _pending.InOrder())
        {
            if (request.Attempts > 0 && request.Group == group && request.Target != leader && request is not { AnyReplica: true, InFlight: true })
            {
                Attempt(request, now);
            }
        }
    }

    /// <summary>A node's connection is gone: what was sent there is asked elsewhere without waiting for the attempt to time out.</summary>
    public void NodeLost(NodeName node, MonotonicTime now)
    {
        _leaders.Lost(node);
        foreach (var request in _pending.InOrder())
        {
            if (request.InFlight && request.Target == node)
            {
                Pause(request, now);
            }
        }

        Tick(now);
    }

    public void Accept(TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now)
    {
        var pending = new PendingRequest<TClient>(
            _pending.NextNumber(), client, request, now.Milliseconds + (long)_options.DeadlineOf(request, deadline).TotalMilliseconds);
        var refusal = _pending.Count >= _options.RequestsMax || !_pending.TryBegin(request) ? new Busy(_options.RetryPauseMax) : (KvReply?)RefusalOf(request);
        if (refusal is null)
        {
            Ask(pending, now);
        }
        else
        {
            _effects.Enqueue(new(pending, null, refusal));
        }
    }

    /// <summary>A replica's answer. One for a request that is already answered is passed over: at most one answer leaves.</summary>
    public void Replied(Correlation correlation, KvReply reply, MonotonicTime now)
    {
        if (_pending.Find(correlation) is not { } request)
        {
            return;
        }

        request.Refused(reply);
        _sessions.Heard(request, reply, now);
        switch (reply)
        {
            case Rejected when request.MayOpenAnew(reply):
                OpenAnew(request, now);
                break;
            case NotLeader notLeader:
                Redirect(request, notLeader.Hint, now);
                break;
            case TooStale stale:
                request.WasTooStale = true;
                Redirect(request, stale.Hint ?? _leaders.Of(request.Group), now);
                break;
            case TokenUnknown when request.Request.Holding is { } token:
                ConfirmToken(request, token, now);
                break;
            case Unavailable:
                // Its node is gone, or the replica is. Who still names it as the leader will name another; asked again and again it would keep the group's keys from
                // this node for as long as it is away.
                _leaders.Forget(request.Group, request.Target);
                Pause(request, now);
                break;
            default:
                if (FinalReply.Of(request, reply, now) is { } answer)
                {
                    Answer(request, answer, now);
                }
                else
                {
                    Pause(request, now, _options.PauseMaxAfter(reply));
                }

                break;
        }
    }

    /// <summary>Ends what has passed its deadline, gives up attempts without an answer, and tries again what has paused.</summary>
    public void Tick(MonotonicTime now)
    {
        _watches.Tick(now);
        foreach (var request in _pending.InOrder())
        {
            if (now.Milliseconds >= request.Deadline)
            {
                // Requests with short deadlines would go to a leader that is gone for ever.
                if (request.InFlight && !request.Request.MayBeHeld && now.Milliseconds - request.SentAt >= _options.AttemptTimeout.TotalMilliseconds / 2)
                {
                    _leaders.Forget(request.Group, request.Target);
                }

                request.GiveUp();
                Answer(request, request.AtDeadline, now);
            }
            else if (now.Milliseconds >= request.WakeAt)
            {
                if (request.InFlight && !request.Request.MayBeHeld)
                {
                    _leaders.Forget(request.Group, request.Target);
                }

                Attempt(request, now);
            }
        }
    }

    /// <summary>Ends every request that waits, because the region takes none any more.</summary>
    /// <param name="reason">Why, in words.</param>
    public void Close(string reason)
    {
        _watches.Close(new Unavailable(reason));
        foreach (var request in _pending.InOrder())
        {
            request.GiveUp();
            Answer(request, request.MayBeDone
                ? new OutcomeUnknown($"the write was sent but not answered, and now {reason}")
                : new Unavailable(reason));
        }
    }

    [Obsolete(NoWallClock), EditorBrowsable(EditorBrowsableState.Never)]
    public void Configure(MetaState meta, MonotonicTime now, LogTime wall) => Configure(meta, now);

    [Obsolete(NoWallClock), EditorBrowsable(EditorBrowsableState.Never)]
    public void LeaderKnown(GroupId group, NodeName leader, MonotonicTime now, LogTime wall) =>
        LeaderKnown(group, leader, now);

    [Obsolete(NoWallClock), EditorBrowsable(EditorBrowsableState.Never)]
    public void NodeLost(NodeName node, MonotonicTime now, LogTime wall) => NodeLost(node, now);

    [Obsolete(NoWallClock), EditorBrowsable(EditorBrowsableState.Never)]
    public void Accept(TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now, LogTime wall) =>
        Accept(client, request, deadline, now);

    [Obsolete(NoWallClock), EditorBrowsable(EditorBrowsableState.Never)]
    public void Replied(Correlation correlation, KvReply reply, MonotonicTime now, LogTime wall) =>
        Replied(correlation, reply, now);

    [Obsolete(NoWallClock), EditorBrowsable(EditorBrowsableState.Never)]
    public void Tick(MonotonicTime now, LogTime wall) => Tick(now);

    [Obsolete("Use Close(reason)."), EditorBrowsable(EditorBrowsableState.Never)]
    public void Close() => Close("this node is stopping");

    private void Attempt(PendingRequest<TClient> request, MonotonicTime now)
    {
        if (_meta is null || _configuration.Number.Value == 0)
        {
            Pause(request, now);
            return;
        }

        if (request.Attempts == 0 && RequestRules.Refusal(request.Request, _meta) is { } reason)
        {
            Answer(request, Rejections.Of(reason), now);
            return;
        }

        if (request.Request is Watch { Shard: null, From: not null })
        {
            _pending.Remove(request);
            _watches.Accept(request, _configuration, _meta, now);
            return;
        }

        if (request.Attempts == 0 && Gathering.Of(request.Request, _newId, _meta.FeatureLevel) is { } gathering)
        {
            if (!gathering.IsScan || _scans < _options.ScansMaxOver(_configuration.Shards.Length))
            {
                Begin(request, gathering, now);
            }
            else
            {
                Pause(request, now);
            }

            return;
        }

        var assignment = _configuration.Find(request.Request.PlaceBy(_meta.Limits.Hashing))!;
        if (request.Attempts == 0 && request.Request is Batch batch && BatchRules.Refusal(batch, _configuration, assignment, _meta.Limits.Hashing) is { } refused)
        {
            Answer(request, refused, now);
            return;
        }

        request.Shard = request.Attempts == 0 ? assignment.Shard : request.Shard;
        if (request.Attempts == 0 && !_sessions.TryEncode(request, _meta.FeatureLevel, now))
        {
            Answer(request, new Busy(_options.RetryPauseMax), now);
            return;
        }

        request.Group = assignment.Group;
        if (_leaders.Candidate(request.Group, _meta.Placements.GetValueOrDefault(request.Group), request.AnyReplica, request.Attempts) is not { } target)
        {
            Pause(request, now);
            return;
        }

        request.GiveUp();
        request.Target = target;
        request.Attempts++;
        request.InFlight = true;
        request.SentAt = now.Milliseconds;
        var timeout = _options.TimeoutOf(request.Request, request.Bytes.Length);
        request.WakeAt = Math.Min(request.Deadline, now.Milliseconds + (long)timeout.TotalMilliseconds);
        _effects.Enqueue(new(request, target, null));
    }

    private void Redirect(PendingRequest<TClient> request, NodeName? leader, MonotonicTime now)
    {
        if (leader is { } other && other != request.Target && request.Redirects < RedirectsMax)
        {
            request.Redirects++;
            _leaders.Learn(request.Group, other);
            Attempt(request, now);
        }
        else
        {
            _leaders.Forget(request.Group, request.Target);
            Pause(request, now);
        }
    }

    /// <summary>The time that the write's session has to name was not known here, and now it is.</summary>
    private void OpenAnew(PendingRequest<TClient> request, MonotonicTime now)
    {
        _pending.Renumber(request);
        request.Attempts = 0;
        _sessions.GiveUp(request);
        Attempt(request, now);
    }

    /// <summary>The write waits until the lock's shard has said whether the token is its holder's.</summary>
    private void ConfirmToken(PendingRequest<TClient> write, LockToken token, MonotonicTime now)
    {
        write.WakeAt = write.Deadline;
        AskItself(TokenConfirmation.Question(token), write.Deadline, Heard, now);

        void Heard(KvReply answer, MonotonicTime at)
        {
            if (_pending.Find(write.Correlation) == write && TokenConfirmation.Verdict(token, answer) is { } verdict)
            {
                write.Bytes = TokenConfirmation.With(write.Bytes, verdict);
                Attempt(write, at);
            }
        }
    }

    private void Pause(PendingRequest<TClient> request, MonotonicTime now, TimeSpan? max = null) => request.Pause(now, _options.RetryPause, max ?? _options.RetryPauseMax);

    /// <summary>From now on its parts wait, and not the request itself: each has an outcome of its own, also when the time is over.</summary>
    private void Begin(PendingRequest<TClient> request, Gathering gathering, MonotonicTime now)
    {
        _scans += gathering.IsScan ? 1 : 0;
        _pending.Remove(request);
        request.Gathering = gathering;

        // A part without any time is answered at once, and that can be the answer to the whole.
        foreach (var (place, part) in gathering.Begin(_configuration, _meta!.Limits.Hashing).Index().TakeWhile(_ => gathering.Answer is null))
        {
            Ask(request, place, part, now);
        }
    }

    private void Ask(PendingRequest<TClient> whole, int place, KvRequest part, MonotonicTime now) =>
        Ask(new PendingRequest<TClient>(_pending.NextNumber(), whole.Client, part, whole.Gathering!.DeadlineOf(whole.Deadline, now)) { Of = (whole, place) }, now);

    private void Ask(PendingRequest<TClient> pending, MonotonicTime now)
    {
        _pending.Add(pending);
        if (pending.Of is null || now.Milliseconds < pending.Deadline)
        {
            Attempt(pending, now);
            return;
        }

        Answer(pending, pending.AtDeadline, now);
    }

    /// <summary>Sends a request of the router's own, which has no client.</summary>
    private PendingRequest<TClient> AskItself(
        KvRequest request, long deadline, Action<KvReply, MonotonicTime> onReply, MonotonicTime now)
    {
        var number = _pending.NextNumber();
        var pending = new PendingRequest<TClient>(number, default!, request, deadline) { Hears = onReply };
        Ask(pending, now);
        return pending;
    }

    private void Tell(PendingRequest<TClient> request, KvReply reply, MonotonicTime? now)
    {
        _pending.End(request.Request);
        if (request.Hears is { } hears)
        {
            hears(reply, now ?? default);
        }
        else
        {
            _effects.Enqueue(new(request, null, reply.FinalFor(request.Request)));
        }
    }

    /// <param name="now">Null: no part is asked again.</param>
    private void Answer(PendingRequest<TClient> request, KvReply reply, MonotonicTime? now = null)
    {
        if (!_pending.Remove(request) && request.Of is not null)
        {
            // The whole has been answered without it.
            return;
        }

        request.Ticket?.Session.Return(request.Ticket);
        var told = reply.Mark is { } mark && _meta is not null ? reply with { Mark = mark with { Cluster = _meta.Cluster } } : reply;
        if (request.Of is not var (whole, place))
        {
            Tell(request, told, now);
            return;
        }

        if (whole.Gathering!.Take(place, told) is { } next && now is { } time)
        {
            Ask(whole, place, next, time);
        }
        else if (whole.Gathering.Answer is null)
        {
            // The first of them may answer the whole: when its time is over.
            while (now is { } at && whole.Gathering.Answer is null && whole.Gathering.Asks.TryDequeue(out var more))
            {
                Ask(whole, more.Part, more.Request, at);
            }
        }
        else if (whole.Gathering.Answer is { } answer)
        {
            _pending.RemovePartsOf(whole);
            _scans -= whole.Gathering.IsScan ? 1 : 0;
            Tell(whole, answer, now);
        }

        while (now is { } from && whole.Gathering.Afterwards.TryDequeue(out var left))
        {
            AskItself(left, from.Milliseconds + (long)_options.ScanTimeout.TotalMilliseconds, static (_, _) => { }, from);
        }
    }
}
