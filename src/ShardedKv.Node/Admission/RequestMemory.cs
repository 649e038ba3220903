using Microsoft.AspNetCore.Http.Features;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Node.Admission;

/// <summary>What one HTTP request holds of the node's memory and other limits. Later requests of the same
/// connection use it again.</summary>
internal sealed class RequestMemory(ClientLimits limits, IFeatureCollection features)
{
    /// <summary>The most that a response to a health check, a scrape or a cut gets when there is no room.</summary>
    private const int ProbeBytesMax = 256 * 1024;

    /// <summary>The most that an urgent request's body gets when there is no room. It fits the longest name of a lock.
    /// </summary>
    private static readonly long UrgentBytesMax = MemoryCosts.OfBody(8 * 1024, isJson: true);

    /// <summary>How long a slow HTTP/2 request may outlast the reset of its stream.</summary>
    private const int ResetMillisecondsMax = 1_000;

    private readonly ClientConnection? _connection = features.Get<ClientConnection>();
    private readonly MemoryLease _base = new(limits.Memory);
    private readonly MemoryLease _body = new(limits.Memory);
    private readonly MemoryLease _reply = new(limits.Memory);
    private readonly Lock _ending = new();
    private AdmissionKind _kind;
    private TimeSpan _patience;
    private bool _isBodyReserved;
    private bool _isWatched;
    private bool _isLong;
    private bool _isUrgentOnSpare;
    private long _streamBytes;
    private long? _abortedAt;

    /// <inheritdoc cref="ClientLimits.Leaving"/>
    public CancellationToken Leaving => limits.Leaving;

    public ClientPace Pace { get; } = new();

    /// <summary>How long the request has waited for memory.</summary>
    public TimeSpan Waited { get; private set; }

    public long Bytes => _body.Bytes + _reply.Bytes + _streamBytes;

    /// <summary>The connection is beyond the node's limit, and must end with this request.</summary>
    public bool IsOnSpareConnection => _connection is { IsSpare: true };

    /// <summary>The request has got one of the places for urgent requests, and must be refused if it is not one.
    /// </summary>
    public bool MustBeUrgent { get; private set; }

    private IHttpRequestLifetimeFeature Lifetime => features.GetRequiredFeature<IHttpRequestLifetimeFeature>();

    /// <summary><see cref="End"/> has to follow, whatever the result.</summary>
    /// <returns>False: the node has no room for another request.</returns>
    public bool TryBegin(AdmissionKind kind, TimeSpan deadline)
    {
        (_kind, Waited, _isBodyReserved) = (kind, TimeSpan.Zero, false);
        Pace.Reset();
        var hasSpace = _connection is null
            ? _base.TryResize(MemoryUse.Connections, ClientLimits.ConnectionBytes)
            : _connection.TryBegin(Pace, out var isAlone) && TryHoldStream(_connection, isAlone);
        hasSpace = hasSpace || (_connection?.IsClosing != true && TryTakeUrgentPlace());
        _patience = RequestAdmission.MemoryTimeout(deadline, IsOnSpareConnection);
        return limits.Counted(RequestAdmission.MayBegin(hasSpace, isProbe: kind == AdmissionKind.Probe));
    }

    public void End()
    {
        if (_isWatched)
        {
            limits.Slow.Remove(this);
            lock (_ending)
            {
                (_isWatched, _abortedAt) = (false, null);
            }
        }

        if (_isLong)
        {
            _isLong = false;
            limits.EndLongRequest();
        }

        if (MustBeUrgent)
        {
            MustBeUrgent = false;
            limits.EndUrgent(_isUrgentOnSpare);
        }

        if (_streamBytes > 0)
        {
            limits.EndStream(_streamBytes);
            _streamBytes = 0;
        }

        _reply.Release();
        _body.Release();
        _base.Release();
        _connection?.End(Pace);
    }

    /// <summary>Follows <see cref="End"/> when a request with a large body has been refused.</summary>
    public Task DiscardBodyAsync() => _connection?.CloseAfterRefusalAsync() ?? Task.CompletedTask;

    /// <inheritdoc cref="ClientConnection.NoteLockHolder"/>
    public void NoteLockHolder() => _connection?.NoteLockHolder();

    /// <summary>The request is a watch or waits for a lock, and so keeps its connection.</summary>
    /// <returns>False: there are too many of those.</returns>
    public bool TryStayLong()
    {
        _isLong = _isLong || (!IsOnSpareConnection && limits.TryBeginLongRequest());
        return limits.Counted(_isLong);
    }

    /// <summary>The body's buffer is about to grow. A slow client holds no more than it has sent, while there is room
    /// for that. Otherwise the request waits until all of it fits, so that half-read bodies cannot block each other.
    /// </summary>
    /// <param name="lengthMax">What the body can still grow to.</param>
    /// <exception cref="NoMemoryException">There was no room in time.</exception>
    public async ValueTask GrowBodyAsync(long bufferBytes, long lengthMax)
    {
        // While others wait, a body that is read now would likely be refused in the end, and only make garbage.
        if (!_isBodyReserved && bufferBytes > MemoryCosts.Covered
            && (limits.Memory.HasWaiters || !_body.TryResize(MemoryUse.Arriving, bufferBytes)))
        {
            await ReserveBodyAsync(lengthMax).ConfigureAwait(false);
        }
    }

    /// <summary>Reserves what a body of this length takes until its request is answered.</summary>
    /// <inheritdoc cref="GrowBodyAsync" path="/exception"/>
    public ValueTask ReserveBodyAsync(long length) =>
        ReserveAsync(MemoryCosts.OfBody(length, isJson: _kind is AdmissionKind.Json or AdmissionKind.MaybeUrgent));

    /// <inheritdoc cref="GrowBodyAsync" path="/exception"/>
    public ValueTask ReserveUploadAsync(long begunBytes) =>
        ReserveAsync(begunBytes + MemoryCosts.Upload + (_connection is null ? ClientLimits.HostReadAheadBytes : 0));

    /// <summary>Has at least so much for the reply.</summary>
    /// <returns>False: there is no room now.</returns>
    public bool TryHoldReply(long bytes) =>
        Covers(_reply, bytes) || _reply.TryResize(MemoryShares.UseOf(bytes), bytes);

    /// <summary>The same for a reply that cannot be refused.</summary>
    public void HoldReply(long bytes)
    {
        if (!Covers(_reply, bytes))
        {
            _reply.Resize(MemoryShares.UseOf(bytes), bytes);
        }
    }

    /// <returns>False: there was no room in time.</returns>
    public async ValueTask<bool> WaitForReplyAsync(long bytes)
    {
        // Two requests that each hold a large body must not wait for each other's.
        if (_body.Bytes >= bytes)
        {
            HoldReply(bytes);
        }

        return TryHoldReply(bytes) || limits.Counted(await WaitAsync(_reply, bytes).ConfigureAwait(false));
    }

    /// <summary>A stream has sent its last reply and asks for the next.</summary>
    public void ReleaseReply() => _reply.Release();

    /// <summary>A response has been written that may be larger than what was reserved for it.</summary>
    /// <param name="mayRefuse">The request has changed nothing.</param>
    public bool TryHoldResponse(long bytes, bool mayRefuse)
    {
        if (Covers(_reply, bytes))
        {
            return true;
        }

        if (!mayRefuse || (_kind is AdmissionKind.Probe or AdmissionKind.MaybeUrgent && bytes <= ProbeBytesMax))
        {
            HoldReply(bytes);
            return true;
        }

        // Status and console are not kept waiting by large values.
        var use = _reply.Bytes > MemoryShares.SmallBytesMax ? MemoryUse.Large : MemoryUse.Small;
        return limits.Counted(_reply.TryResize(use, bytes));
    }

    /// <summary>The request is answered busy, for whatever reason. Slow clients may be the cause.</summary>
    public void NoteBusy() => limits.Slow.NoteRefusal();

    /// <summary>Waits for the client, and counts that time against it.</summary>
    public async ValueTask<T> WaitForClientAsync<T>(ValueTask<T> transfer)
    {
        Pace.BeginWait(Environment.TickCount64);
        if (!_isWatched)
        {
            _isWatched = true;
            limits.Slow.Add(this);
        }

        try
        {
            return await transfer.ConfigureAwait(false);
        }
        finally
        {
            Pace.EndWait(Environment.TickCount64);
        }
    }

    /// <summary>From any thread. The server reuses a request's objects, so one that has ended is left alone.</summary>
    public void DisconnectIfSlow(long now)
    {
        lock (_ending)
        {
            if (!_isWatched || Pace.LagAt(now) < SlowClientRules.SlowMilliseconds)
            {
                return;
            }

            if (_abortedAt is null)
            {
                _abortedAt = now;
                limits.NoteDisconnect();
                Lifetime.Abort();
            }
            else if (now - _abortedAt >= ResetMillisecondsMax)
            {
                // Resetting an HTTP/2 stream frees nothing while the client reads nothing of the whole connection.
                _connection?.Close();
            }
        }
    }

    /// <summary>A connection's charge covers one request. With HTTP/2, each further one pays for itself, and for the
    /// part of its body that the client may send before the node asks for it.</summary>
    private bool TryHoldStream(ClientConnection connection, bool isAlone)
    {
        if (!connection.IsMultiplexed)
        {
            return true;
        }

        var bodyBytes = features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody
            ? features.GetRequiredFeature<IHttpRequestFeature>().Headers.ContentLength ?? long.MaxValue
            : 0;
        var bytes = Math.Min(bodyBytes, ConnectionStreams.StreamWindowBytes);
        if (isAlone)
        {
            return bytes <= MemoryCosts.Covered || _base.TryResize(MemoryUse.Connections, bytes);
        }

        bytes += ClientLimits.ConnectionBytes + connection.HeadCost;
        _streamBytes = limits.TryBeginStream(bytes) ? bytes : 0;
        return _streamBytes > 0 && _base.TryResize(MemoryUse.Connections, bytes);
    }

    private bool TryTakeUrgentPlace()
    {
        if (!MustBeUrgent && _kind == AdmissionKind.MaybeUrgent)
        {
            _isUrgentOnSpare = IsOnSpareConnection;
            MustBeUrgent = limits.TryBeginUrgent(_isUrgentOnSpare);
        }

        return MustBeUrgent;
    }

    private bool TryReserveUrgentBody(long bytes)
    {
        var isGranted = bytes <= UrgentBytesMax && TryTakeUrgentPlace();
        if (isGranted)
        {
            _body.Resize(MemoryShares.UseOf(bytes), bytes);
        }

        return isGranted;
    }

    private static bool Covers(MemoryLease lease, long bytes) => bytes <= Math.Max(MemoryCosts.Covered, lease.Bytes);

    private async ValueTask ReserveAsync(long bytes)
    {
        var isReserved = bytes <= MemoryCosts.Covered || (_isBodyReserved && bytes <= _body.Bytes)
            || _body.TryResize(MemoryShares.UseOf(bytes), bytes) || TryReserveUrgentBody(bytes)
            || await WaitAsync(_body, bytes).ConfigureAwait(false);
        if (!isReserved && _connection is not null)
        {
            _body.Release();
            await limits.Refusals.WaitAsync(_patience - Waited).ConfigureAwait(false);
        }

        _isBodyReserved = limits.Counted(isReserved) ? true : throw new NoMemoryException();
    }

    private async ValueTask<bool> WaitAsync(MemoryLease lease, long bytes)
    {
        if (Waited >= _patience || !limits.TryBeginMemoryWait())
        {
            return false;
        }

        var began = TimeProvider.System.GetTimestamp();
        try
        {
            return await lease.ResizeAsync(MemoryShares.UseOf(bytes), bytes, _patience - Waited, Lifetime.RequestAborted)
                .ConfigureAwait(false);
        }
        finally
        {
            limits.EndMemoryWait();

            // A stream waits anew for each of its replies.
            Waited += _isLong ? TimeSpan.Zero : TimeProvider.System.GetElapsedTime(began);
        }
    }
}

/// <summary>What the limits need to know of a request before it is read.</summary>
internal enum AdmissionKind
{
    Plain,

    /// <summary>Its body is parsed.</summary>
    Json,

    /// <summary>As <see cref="Json"/>, but it may be a cut or a lock's renewal or release, which overload must not
    /// refuse.</summary>
    MaybeUrgent,

    /// <summary>Health, status or metrics, which are answered when nothing else is.</summary>
    Probe,
}
