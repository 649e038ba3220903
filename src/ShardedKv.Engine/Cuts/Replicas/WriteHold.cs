using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Cuts;

/// <summary>A leader's part in a cut: it keeps new commands out of its log from the pin to the check.</summary>
/// <remarks>The hold only gives the cut a chance. It is in no log, and may end at any time: a cut is valid because the
/// check has found the log unchanged.</remarks>
internal sealed class WriteHold<TOrigin>(
    ReplicaLife life, ClientRequests<TOrigin> requests, GroupReplicaOptions options)
{
    /// <summary>The slowest group's pin travels to its leader and back, waits for a commit, and waits for a round of
    /// reads to end before its own. That makes four, and the check then has to arrive.</summary>
    private const int HoldRoundTrips = 6;

    /// <summary>After a hold, writes flow for this many times as long before the next one.</summary>
    private const int RestFactor = 4;

    private (Guid Cut, long Since)? _hold;
    private long _restUntil = long.MinValue;

    /// <summary>A pin that waits until the whole log is committed.</summary>
    private CutRead<TOrigin>? _pin;

    public int Waiting => _pin is null ? 0 : 1;

    public LinkMap Links { get; set; } = FittedWaits.Unmeasured;

    /// <summary>After this long the writes go on, which makes the cut fail if there are any.</summary>
    private TimeSpan HoldMax =>
        options.FitsWriteHold ? Links.Fit(options.WriteHoldMax, HoldRoundTrips) : options.WriteHoldMax;

    /// <summary>Each step is refused, or becomes a linearizable read of the replica's state.</summary>
    public void Ask(TOrigin origin, CutStep step, MonotonicTime now)
    {
        var read = new CutRead<TOrigin>(origin, step);
        var isFree = _hold is null && now.Milliseconds >= _restUntil;
        switch (step.Phase)
        {
            case CutPhase.Probe when life.Leads && !isFree:
                requests.Refuse(origin, new Busy(HoldMax));
                break;
            case CutPhase.Pin when life.Leads && isFree:
                (_hold, _pin) = ((step.Cut, now.Milliseconds), read);
                life.HoldCommands(true);
                break;
            case CutPhase.Pin when life.Leads && _hold?.Cut == step.Cut:
                // The router has repeated it. It must not overtake the first, which would then pin too early.
                requests.Refuse(origin, new Busy(HoldMax));
                break;
            case CutPhase.Pin when life.Leads:
                requests.Refuse(origin, CutAnswer.Failed);
                break;
            case CutPhase.Check when life.Status.LastLog.Index != step.At:
                End(step.Cut, now);
                requests.Refuse(origin, CutAnswer.Failed);
                break;
            case CutPhase.Check or CutPhase.Drop:
                // The read confirms that no other leader had committed more by now.
                requests.Read(read, now);
                End(step.Cut, now);
                break;
            default:
                requests.Read(read, now);
                break;
        }
    }

    /// <summary>After anything that may have committed an entry.</summary>
    public void Look(MonotonicTime now)
    {
        if (_pin is { } pin && life.Status is var status && (!life.Leads || status.Commit == status.LastLog.Index))
        {
            _pin = null;
            requests.Read(pin, now);
        }
    }

    public void TimeIs(MonotonicTime now)
    {
        if (_hold is var (cut, since) && now.Milliseconds - since >= HoldMax.TotalMilliseconds)
        {
            End(cut, now);
        }
    }

    /// <summary>The replica is about to stop.</summary>
    public void Close()
    {
        if (_pin is { } pin)
        {
            _pin = null;
            requests.Refuse(pin.Origin, CutAnswer.Failed);
        }
    }

    private void End(Guid cut, MonotonicTime now)
    {
        if (_hold is var (holder, since) && holder == cut)
        {
            Close();
            _hold = null;
            _restUntil =
                now.Milliseconds + (RestFactor * Math.Min(now.Milliseconds - since, (long)HoldMax.TotalMilliseconds));
            life.HoldCommands(false);
        }
    }
}

internal sealed record CutRead<TOrigin>(TOrigin Origin, CutStep Step) : StateRead(ReadMode.Linearizable);

/// <summary>Answer the origin with what <see cref="CutPins{TStore}.Serve"/> says.</summary>
internal sealed record ServeCut<TOrigin>(TOrigin Origin, CutStep Step) : LifeEffect;
