using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Decides when a replica with little to do is woken only once for each heartbeat. It then runs the ticks of
/// that time together.</summary>
/// <remarks>Unlike a sleeping group, a quiet one keeps its heartbeats and its log time. A follower counts every tick
/// since the last heartbeat, so it notices a dead leader as soon as ever. But no wake-up counts more than one pause, or
/// a stall of the process would use up the election timeout.</remarks>
/// <param name="interval">The time between two ticks.</param>
internal sealed class QuietTicks(TimeSpan interval, ReplicaOptions raft)
{
    /// <summary>So many usual ticks in a row must find the replica quiet.</summary>
    private const int QuietTicksMin = 10;

    /// <summary>A replica whose log grows by more between two ticks is not quiet. The renewals of locks stay below it.
    /// </summary>
    private const int EntriesMax = 4;

    /// <summary>Somewhat more than a heartbeat's, but far from the two at which a heartbeat is late.</summary>
    private readonly int _pauseTicks = raft.HeartbeatTicks * 7 / 5;

    private ReplicaStatus? _atTick;
    private MonotonicTime _tickedAt;
    private MonotonicTime _heardAt;
    private int _quietTicks;
    private bool _owesTicks;

    public TimeSpan Pause => interval * _pauseTicks;

    /// <summary>Whether the next tick may wait for up to <see cref="Pause"/>.</summary>
    public bool IsPaused => _quietTicks >= QuietTicksMin;

    /// <summary>Call when a leader has sent entries or a heartbeat.</summary>
    public void Heard(MonotonicTime now) => _heardAt = now;

    /// <summary>Call after each input of a paused replica. It ends the pause if there is more to do now.</summary>
    /// <param name="isBusy">Whether anything besides Raft waits for a tick.</param>
    public void Check(ReplicaStatus status, bool isBusy) =>
        _quietTicks = !isBusy && HasChangedLittle(status) ? _quietTicks : 0;

    /// <summary>Call when the replica's timer fires.</summary>
    /// <returns>How many ticks to run now.</returns>
    public int Tick(ReplicaStatus status, bool isBusy, MonotonicTime now)
    {
        var leads = status.Role == ReplicaRole.Leader;
        var silentTicks = leads ? long.MaxValue : TicksBetween(_heardAt, now);
        var owed = _owesTicks ? Math.Min(TicksBetween(_tickedAt, now), silentTicks) : 1;
        var isQuiet = !isBusy && HasChangedLittle(status) && HasKeptUp(status, _atTick!.LastLog.Index)
            && (leads || silentTicks < 2 * raft.HeartbeatTicks) && raft.ElectionTicksMin >= 3 * _pauseTicks;
        _quietTicks = isQuiet ? Math.Min(_quietTicks + 1, QuietTicksMin) : 0;
        (_atTick, _tickedAt, _owesTicks) = (status, now, IsPaused);

        // A leader begins each pause with a heartbeat, whenever its last one was.
        return leads && IsPaused
            ? raft.HeartbeatTicks
            : (int)Math.Clamp(owed, 1, leads ? raft.HeartbeatTicks : _pauseTicks);
    }

    private static bool HasKeptUp(ReplicaStatus status, LogIndex index) =>
        status.Persisted >= index && status.Followers.All(follower => follower.Match >= index);

    private long TicksBetween(MonotonicTime earlier, MonotonicTime later) =>
        (long)((later.Milliseconds - earlier.Milliseconds) / interval.TotalMilliseconds);

    private bool HasChangedLittle(ReplicaStatus status) => _atTick is { } before
        && status is { Leader: not null, TransferTo: null, OfferedSnapshot: null, Membership.IsJoint: false }
        && (status.Term, status.Leader, status.MembershipIndex) == (before.Term, before.Leader, before.MembershipIndex)
        && status.LastLog.Index.Value - before.LastLog.Index.Value <= EntriesMax
        && status.Membership.HasVoter(status.Self);
}
