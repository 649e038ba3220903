using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Cuts;

/// <summary>Performs a leader's part of a cut: it keeps new commands out of the log from the pin until the
/// check.</summary>
/// <remarks>
/// <para>The hold only makes it likely that the cut succeeds. It is not logged, and may end at any time, because a cut
/// is valid only if the check finds the log unchanged. At most one cut holds writes at a time, and never for longer
/// than <see cref="HoldMax"/>.</para>
/// <para><c>GroupReplica</c> owns this object and makes all calls: <see cref="HandleStep"/> for each step,
/// <see cref="StartPinIfCommitted"/> when the commit index may have advanced, <see cref="Tick"/> as time passes, and
/// <see cref="Close"/> before it stops.</para>
/// </remarks>
internal sealed class WriteHold<TOrigin>(
    RaftDriver driver, ClientRequests<TOrigin> requests, GroupReplicaOptions options)
{
    /// <summary>The number of round trips that a hold must allow for. The slowest group's pin travels to its leader and
    /// back, waits for a commit, waits for the current round of reads to end, and then needs its own round. That makes
    /// four, and the check then has to arrive.</summary>
    private const int HoldRoundTrips = 6;

    /// <summary>After a hold, writes run for this many times the hold's duration before another hold may
    /// begin.</summary>
    private const int CooldownFactor = 4;

    private (Guid Cut, long Since)? _hold;
    private long _cooldownUntil = long.MinValue;

    /// <summary>A pin that waits until the whole log is committed.</summary>
    private CutRead<TOrigin>? _pin;

    /// <summary>The number of requests that wait here, which is 0 or 1.</summary>
    public int Waiting => _pin is null ? 0 : 1;

    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    /// <summary>The longest time for which writes are held. If any write is logged after that, the cut fails.</summary>
    private TimeSpan HoldMax =>
        options.FitsWriteHold ? Links.Fit(options.WriteHoldMax, HoldRoundTrips) : options.WriteHoldMax;

    /// <summary>Handles a step of a cut, by either refusing it or turning it into a linearizable read of the replica's
    /// state.</summary>
    public void HandleStep(TOrigin origin, CutStep step, MonotonicTime now)
    {
        var read = new CutRead<TOrigin>(origin, step);
        var isFree = _hold is null && now.Milliseconds >= _cooldownUntil;
        switch (step.Phase)
        {
            case CutPhase.Probe when driver.Leads && !isFree:
                requests.Refuse(origin, new Busy(HoldMax));
                break;
            case CutPhase.Pin when driver.Leads && isFree:
                (_hold, _pin) = ((step.Cut, now.Milliseconds), read);
                driver.HoldCommands(true);
                break;
            case CutPhase.Pin when driver.Leads && _hold?.Cut == step.Cut:
                // The router has retried the pin. The retry must not overtake the first request, or the snapshot would
                // be taken too early.
                requests.Refuse(origin, new Busy(HoldMax));
                break;
            case CutPhase.Pin when driver.Leads:
                requests.Refuse(origin, CutAnswer.Failed);
                break;
            case CutPhase.Check when driver.Status.LastLog.Index != step.At:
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

    /// <summary>Starts the waiting pin's read once the whole log is committed or leadership is lost. Call it after
    /// anything that may have committed an entry.</summary>
    public void StartPinIfCommitted(MonotonicTime now)
    {
        if (_pin is { } pin && driver.Status is var status && (!driver.Leads || status.Commit == status.LastLog.Index))
        {
            _pin = null;
            requests.Read(pin, now);
        }
    }

    /// <summary>Ends a hold that has timed out.</summary>
    public void Tick(MonotonicTime now)
    {
        if (_hold is var (cut, since) && now.Milliseconds - since >= HoldMax.TotalMilliseconds)
        {
            End(cut, now);
        }
    }

    /// <summary>Fails the waiting pin, if there is one. It is called when a hold ends, and before the replica
    /// stops.</summary>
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
            _cooldownUntil =
                now.Milliseconds
                    + (CooldownFactor * Math.Min(now.Milliseconds - since, (long)HoldMax.TotalMilliseconds));
            driver.HoldCommands(false);
        }
    }
}

/// <summary>The linearizable read that must complete before a step of a cut is answered.</summary>
internal sealed record CutRead<TOrigin>(TOrigin Origin, CutStep Step) : StateRead(ReadMode.Linearizable);

/// <summary>Tells the replica's host to answer the origin with the result of
/// <see cref="CutPins{TStore}.Serve"/>.</summary>
internal sealed record ServeCut<TOrigin>(TOrigin Origin, CutStep Step) : DriverEffect;
