using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Holds the retry state of one operation. At most one attempt is in flight, each attempt has a timeout, and
/// the backoff doubles after each failure.</summary>
/// <param name="group">The other group of the hand-off, to which some attempts send a request.</param>
internal sealed class RetryState(HandOffOptions options, RemoteGroup group)
{
    private const int DoublingsMax = 16;

    /// <summary>Fetching one piece of a shard can take several round trips if the connection has been idle. An attempt
    /// may therefore last this many times the measured round-trip time if that is longer than its timeout, but never
    /// more than this many timeouts.</summary>
    private const int RoundTripsAllowed = 6;

    private MonotonicTime? deadline;
    private MonotonicTime wakeAt;
    private int? askedReplica;

    // The number of consecutive failures.
    private int failures;

    /// <summary>The other group. All attempts that send to the same group share this object.</summary>
    public RemoteGroup Group => group;

    public bool IsInFlight => deadline is not null;

    /// <summary>True if the previous attempt failed.</summary>
    public bool IsRetry => failures > 0;

    /// <summary>The time at which the wait before the next attempt ends, in milliseconds. It may be in the
    /// past.</summary>
    public long DueAt => wakeAt.Milliseconds;

    public bool IsDue(MonotonicTime now) => !IsInFlight && now >= wakeAt;

    public void Begin(MonotonicTime now)
    {
        var distance = TimeSpan.FromMilliseconds(group.Distance.ConfirmedRoundTrips);
        var allowance = RoundTripsAllowed * (distance < options.AttemptTimeout ? distance : options.AttemptTimeout);
        deadline = After(now, allowance > options.AttemptTimeout ? allowance : options.AttemptTimeout);
        askedReplica = null;
    }

    /// <summary>Begins an attempt that waits for the other group's answer. If it times out, the next attempt goes to
    /// another replica.</summary>
    public void AwaitAnswer(MonotonicTime now)
    {
        Begin(now);
        askedReplica = group.ReplicaCounter;
    }

    public AskGroup Ask(GroupId from, HandOffMessage question, MonotonicTime now)
    {
        AwaitAnswer(now);
        return new AskGroup(from, group.ReplicaCounter, question);
    }

    /// <summary>Notes whether the answer came from the leader. The caller decides whether the attempt has
    /// succeeded.</summary>
    public void HandleAnswer(HandOffMessage answer)
    {
        if (answer is PullRefused { Reason: PullRefusal.NotLeader })
        {
            SkipAskedReplica();
        }
        else
        {
            group.Answered();
        }
    }

    public void Succeed(MonotonicTime now, TimeSpan pause = default)
    {
        deadline = null;
        failures = 0;
        wakeAt = After(now, pause);
    }

    public void Fail(MonotonicTime now)
    {
        deadline = null;
        var pause = options.RetryPause * (1 << Math.Min(failures++, DoublingsMax));
        wakeAt = After(now, pause < options.RetryPauseMax ? pause : options.RetryPauseMax);
    }

    /// <summary>Fails the attempt in flight if it has timed out.</summary>
    public void Tick(MonotonicTime now)
    {
        if (deadline is { } end && now >= end)
        {
            SkipAskedReplica();
            Fail(now);
        }
    }

    private void SkipAskedReplica()
    {
        if (askedReplica is { } turn)
        {
            group.SkipReplica(turn);
        }
    }

    private static MonotonicTime After(MonotonicTime now, TimeSpan pause) =>
        new(now.Milliseconds + (long)pause.TotalMilliseconds);
}
