using Akka.Actor;
using Akka.Event;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Lets other threads read a replica's store under its <see cref="ReadPermit"/>. The replica sends it to the
/// region when it starts.</summary>
internal sealed class ReadPort(ReplicaSpec spec, GroupStore store, IActorRef replica)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    private volatile GroupStore? _store = store;
    private volatile ReadPermit? _permit;
    private volatile bool _wasUsed;

    public GroupId Group => spec.Group;

    public ReplicaLocations Locations => spec.ReplicaLocations;

    public bool IsOpen => _store is not null;

    /// <summary>The replica's current term, beyond which it has not voted. Null if it has stopped or has published no
    /// permit.</summary>
    public TermCheck? CurrentTerm =>
        _permit is { } permit && IsOpen ? new(Group, spec.Replica, permit.Authority.Term) : null;

    public Action<Action> OnDisk => spec.OnDisk;

    /// <summary>Publishes the permit to readers. Call before each of the replica's effects, and after the
    /// last.</summary>
    public void Publish(ReadPermit? permit)
    {
        // Skip needless writes, because each one invalidates the field in the caches of readers on other processors.
        if (!ReferenceEquals(permit, _permit))
        {
            Interlocked.Exchange(ref _permit, permit);
        }
    }

    public void Close() => _store = null;

    public void Ask(StateQuestion question) => replica.Tell(question, ActorRefs.NoSender);

    /// <summary>Takes a snapshot for lookups. The caller makes sure that the store is current.</summary>
    /// <exception cref="ObjectDisposedException">The replica has stopped.</exception>
    public HeldStore Hold()
    {
        _wasUsed = true;
        return _store?.Hold() ?? throw new ObjectDisposedException(nameof(ReadPort));
    }

    /// <returns>Whether a read was answered since the last call.</returns>
    public bool TakeUse() => _wasUsed && Interlocked.Exchange(ref _wasUsed, false);

    public bool Agrees(TermCheck check) =>
        _permit is { } permit && _store is not null && permit.Agrees(spec.Replica, check);

    /// <returns>Null if the read has to go to a replica's actor.</returns>
    public KvReply? TryRead(Get request, ClusterId cluster) =>
        _permit is { } permit && spec.Clock.Now is var now && permit.IndexFor(request.Tier, now) is { } index
            ? Read(request, index, permit.LogTimeAt(now), cluster)
            : null;

    /// <returns>A reply that must not be shown before a round has confirmed the claim; null if the read has to go to
    /// the replica's actor.</returns>
    public (LeadClaim Claim, KvReply Reply)? TryReadUnconfirmed(KvRequest read) =>
        _permit is { } permit && spec.Clock.Now is var now && permit.PlainGetOf(read) is { } request
        && permit.ClaimFor(Group, spec.Replica, request.Tier, now) is { } claim
        && Read(request, permit.Authority.Commit, permit.LogTimeAt(now), cluster: null) is { } reply
            ? (claim, reply)
            : null;

    private KvReply? Read(Get request, LogIndex reached, LogTime time, ClusterId? cluster)
    {
        var reply = _store?.ReadFromMemory(request, reached, time, cluster);
        if (reply is not null && !_wasUsed)
        {
            _wasUsed = true;
        }

        return reply;
    }
}
