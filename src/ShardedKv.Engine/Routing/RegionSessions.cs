using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Keeps the sessions under which a region writes, one for each shard, and encodes its requests.</summary>
/// <remarks><see cref="ShardCaller{TClient}"/> calls <see cref="TryEncode"/> before a request's first attempt, and
/// <see cref="RecordReply"/> for every reply. A write keeps its session and sequence number across retries, which lets
/// the shard apply it at most once. Only <see cref="DiscardSession"/> takes them away.</remarks>
internal sealed class RegionSessions(RouterOptions options, Func<SessionId> newSession)
{
    private readonly Dictionary<ShardId, ShardSession> _sessions = [];

    /// <summary>The sessions of urgent writes that have found their shard's usual session full.</summary>
    private readonly Dictionary<ShardId, ShardSession> _spares = [];
    private readonly ClientSessions _clients = new();
    private readonly ShardTimes _times = new(options.SessionLifetime / 2);

    /// <summary>Encodes a request into its <c>Bytes</c>. A write is stamped once for all its attempts, unless
    /// <see cref="DiscardSession"/> is called.</summary>
    /// <param name="level">The cluster's feature level.</param>
    /// <returns>False if too many writes to the shard are unanswered.</returns>
    public bool TryEncode<TClient>(PendingRequest<TClient> request, int level, MonotonicTime now)
    {
        if (!request.IsWrite)
        {
            EncodeRead(request, now);
            return true;
        }

        if (GroupCommand.EncodeWithoutSession(request.Request, Math.Min(level, FeatureLevels.Known)) is { } command)
        {
            request.Bytes = command;
            return true;
        }

        if (request.Request is ReleaseLock { RevokesWriter: true, Holder.Value: var revoked })
        {
            request.OpenedAt = _times.Of(request.Shard, now);
            var stamp = new SessionStamp(new SessionId(revoked), request.OpenedAt, 1, 0)
            {
                Digest = new RequestDigest(revoked),
            };
            request.Bytes = Encode(stamp, request.Request, level);
            return true;
        }

        if (request.Request is { Identity: var (id, givenNumber) } write)
        {
            // A write with an ID does not use this region's session, because it may be retried through another region.
            if (request.Bytes.IsEmpty)
            {
                request.Number = givenNumber;
                request.OpenedAt = (request.Number is { } known
                    ? _clients.OpenedAtOf(known.Client, request.Shard)
                    : null)
                    ?? _times.Of(request.Shard, now);
                request.Bytes = Encode(SessionStamp.Of(id, request.Number, write, request.OpenedAt), write, level);
                if (request.Number is { } number && request.OpenedAt != SessionStamp.Unknown)
                {
                    _clients.Learn(number.Client, request.Shard, request.OpenedAt);
                }
            }

            return true;
        }

        if (request.Ticket is not null)
        {
            return true;
        }

        var session = Open(_sessions, request.Shard, now);
        if (session.Span >= options.SessionSpanMax && request.Request.Type.Has(RequestTraits.Urgent))
        {
            session = Open(_spares, request.Shard, now);
        }

        if (session.Span >= options.SessionSpanMax)
        {
            return false;
        }

        request.Ticket = session.IssueTicket();
        request.OpenedAt = session.OpenedAt;
        request.CanBeFollowed = session.OpenedAt != SessionStamp.Unknown;
        request.After = AfterOf(request);
        request.Bytes = Encode(session.Stamp(request.Ticket), request.Request, level, request.After);
        return true;
    }

    /// <summary>Whether the next write to the same shard will have the same session as this one.</summary>
    public bool IsInCurrentSession<TClient>(PendingRequest<TClient> write, MonotonicTime now) =>
        write.Ticket is { } ticket && ticket.Session == CurrentOf(_sessions, write.Shard, now);

    /// <summary>Makes a write name its nearest unanswered predecessor, so that it does not wait for one that has ended
    /// without being applied.</summary>
    public static void UpdateOrder<TClient>(PendingRequest<TClient> write)
    {
        if (write.After != 0 && write.After != AfterOf(write))
        {
            write.After = AfterOf(write);
            write.Bytes = CommandCodec.Encode(
                CommandCodec.Decode(write.Bytes) with { After = write.After, Level = CommandLevel.Of(write.Bytes) });
        }
    }

    /// <summary>Updates the low-water mark in an encoded write. A shard that refused the write because the session was
    /// full can then discard the replies that have arrived since.</summary>
    private static void UpdateLowWater<TClient>(PendingRequest<TClient> write, SessionTicket ticket)
    {
        var (sent, stamp) = (CommandCodec.Decode(write.Bytes), ticket.Session.Stamp(ticket));
        if (stamp != sent.Stamp)
        {
            write.Bytes = CommandCodec.Encode(sent with { Stamp = stamp, Level = CommandLevel.Of(write.Bytes) });
        }
    }

    /// <summary>Learns from a shard's reply, which carries the shard's time. If the shard refused the opening time of a
    /// client's session, the reply carries the correct one instead. The request is encoded again if its retry has to
    /// say something new.</summary>
    public void RecordReply<TClient>(PendingRequest<TClient> request, KvReply reply, MonotonicTime now)
    {
        if (reply is KeyLocked { ShardTime: { } lockedAt } && !request.IsWrite)
        {
            // This is the time of the newest log entry, which may be old, so it is not used to open sessions.
            var isFirst = FoundLockedField.Of(request.Bytes) is null;
            request.Bytes = isFirst ? FoundLockedField.AddTo(request.Bytes.Span, lockedAt) : request.Bytes;
            return;
        }

        if (reply is KeyLocked && request.Request.Turn is { } turn)
        {
            var later = turn.After(now.Milliseconds - request.EncodedAt, request.Deadline - now.Milliseconds);
            request.Request = request.Request.WithTurn(later);
            EncodeRead(request, now);
            return;
        }

        if (reply is Busy { ShardTime: not null } && request.Ticket is { } ticket)
        {
            UpdateLowWater(request, ticket);
        }

        var shard = request.Shard;
        if (reply is Rejected { Reason: RejectReason.SessionInFuture, ShardTime: { } opened }
            && request.Number is { } number)
        {
            _clients.Learn(number.Client, shard, opened);
            return;
        }

        if (reply.ShardTime is { } time)
        {
            _times.Learn(shard, time, now);
        }

        if (reply is Rejected { Reason: RejectReason.SessionExpired })
        {
            // This machine and its clock were paused. The next write opens a new session with the time just learned.
            _sessions.Remove(shard);
            _spares.Remove(shard);
            if (request.Number is { } over)
            {
                _clients.Forget(over.Client, shard);
            }
        }
    }

    /// <summary>Discards the request's encoding and its session, which the shard refuses. The next attempt encodes it
    /// again under a new session.</summary>
    public void DiscardSession<TClient>(PendingRequest<TClient> request)
    {
        request.Bytes = default;
        if (request.Ticket is { } ticket)
        {
            ticket.Session.Return(ticket);
            request.Ticket = null;
            var sessions = _spares.GetValueOrDefault(request.Shard) == ticket.Session ? _spares : _sessions;
            if (sessions.GetValueOrDefault(request.Shard) == ticket.Session)
            {
                sessions.Remove(request.Shard);
            }
        }
    }

    private static void EncodeRead<TClient>(PendingRequest<TClient> read, MonotonicTime now) =>
        (read.Bytes, read.EncodedAt) = (RequestCodec.Encode(read.Request.ForShard(read.Shard)), now.Milliseconds);

    private static long AfterOf<TClient>(PendingRequest<TClient> write) => write.Predecessor?.Ticket!.Sequence ?? 0;

    private ShardSession Open(Dictionary<ShardId, ShardSession> sessions, ShardId shard, MonotonicTime now) =>
        CurrentOf(sessions, shard, now)
        ?? (sessions[shard] = new ShardSession(newSession(), _times.Of(shard, now), now));

    private ShardSession? CurrentOf(Dictionary<ShardId, ShardSession> sessions, ShardId shard, MonotonicTime now) =>
        sessions.TryGetValue(shard, out var session) && session.Age(now) <= options.SessionLifetime / 2
            ? session
            : null;

    /// <summary>Some levels change what an ordinary write does, so every write names the cluster's level
    /// (<see cref="ApplyScope.Level"/>).</summary>
    private byte[] Encode(SessionStamp stamp, KvRequest write, int level, long after = 0)
    {
        var check = write.Holding is { IsRefuted: true } ? TokenCheck.Refuted : TokenCheck.Unchecked;
        return CommandCodec.Encode(new Command(stamp, write)
        {
            Level = Math.Min(level, FeatureLevels.Known),
            TokenCheck = write.Holding is null ? TokenCheck.Trusted : check,
            After = after,
            Writer = write is ReleaseLock { RevokesWriter: true } release
                ? release.Holder.Value
                : options.LeaseStatus?.Invoke().Writer,
        });
    }
}
