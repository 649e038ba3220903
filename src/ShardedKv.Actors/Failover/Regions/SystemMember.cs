using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Time;
using ShardedKv.Engine.Failover;

namespace ShardedKv.Actors.Failover;

/// <summary>Another member of Akka.Cluster.</summary>
/// <param name="IsReachable">Asks this member's own failure detector. Any thread may call it.</param>
internal readonly record struct ClusterPeer(Address Address, long Uid, Func<bool> IsReachable);

/// <summary>This actor system's membership lease, as Akka.Cluster's side sees it. Thread-safe.</summary>
/// <remarks>It is an extension of its own because Akka.Cluster and the store start in either order.</remarks>
internal sealed class SystemMember : IExtension
{
    private readonly Lock _gate = new();
    private readonly StoreComparison _stores;
    private readonly Dictionary<object, Action<string>> _holders = [];
    private readonly TaskCompletionSource<IActorRef> _actor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MemberLeaseState _standing;
    private volatile IReadOnlyList<(MemberId Id, string Address, Func<bool> IsReachable)> _fellows = [];
    private volatile NodeClock? _clock;
    private volatile string? _death;
    private volatile string? _lastVerdict;
    private ImmutableHashSet<MemberId> _dead = [];
    private ImmutableHashSet<MemberId> _downed = [];

    private SystemMember(ExtendedActorSystem system)
    {
        Id = IdOf(system.Provider.DefaultAddress, RemoteSystems.UidOf(system));
        _stores = StoreComparison.Get(system);
        _standing = new MemberLease(Id, 0, 0).State;
    }

    /// <summary>Raised when a member has been declared dead, which may be this one.</summary>
    public event Action? Declared;

    public MemberId Id { get; }

    /// <summary>Gives a task that completes when <see cref="Downed"/> has been called for every member that
    /// Akka.Cluster has downed so far. It is null while no downing provider runs.</summary>
    public Func<Task>? CatchUpWithCluster { get; set; }

    public MemberLeaseState Standing
    {
        get => _standing;
        set => _standing = value;
    }

    /// <summary>A store that may not be theirs must not judge the other members.</summary>
    public IReadOnlyList<FellowMember> Fellows => _stores.IsClear
        ? [.. _fellows.Select(fellow => new FellowMember(fellow.Id, fellow.Address, fellow.IsReachable()))]
        : [];

    /// <summary>Its store is not that of the other members, so its lease there means nothing.</summary>
    public bool IsForeign => _stores.Refused.IsCompleted;

    /// <summary>Why this member has to shut down; null unless it was declared dead.</summary>
    public string? Death => _death;

    /// <summary>The cluster's newest verdict, in words; null if there is none.</summary>
    public string? LastVerdict
    {
        get => _lastVerdict;
        set => _lastVerdict = value;
    }

    public static SystemMember Get(ActorSystem system) => system.WithExtension<SystemMember, Provider>();

    public void Started(IActorRef actor, NodeClock clock)
    {
        _clock = clock;
        _actor.SetResult(actor);
    }

    /// <param name="peers">The other members that may have to be declared dead.</param>
    public void PeersAre(IEnumerable<ClusterPeer> peers) =>
        _fellows = [.. peers.Select(peer => (IdOf(peer.Address, peer.Uid), $"{peer.Address}", peer.IsReachable))];

    public bool IsDead(Address address, long uid) => Volatile.Read(ref _dead).Contains(IdOf(address, uid));

    /// <summary>Akka.Cluster has downed a member, perhaps without a verdict: on an operator's order, or because another
    /// process has joined at its address. Its writes are revoked all the same.</summary>
    public void Downed(Address address, long uid)
    {
        if (!IsDead(address, uid))
        {
            ImmutableInterlocked.Update(ref _downed, downed => downed.Add(IdOf(address, uid)));
        }
    }

    public IReadOnlySet<MemberId> TakeDowned() => Interlocked.Exchange(ref _downed, []);

    /// <summary>Waits for a renewal that is sent after this call. Whatever starts after it knows of all earlier
    /// verdicts, and of the members that Akka.Cluster has downed without one.</summary>
    /// <returns>The lease's generation; null if none was granted in time.</returns>
    public async Task<Guid?> RenewAsync(TimeSpan timeout)
    {
        var wish = new RenewalWish();
        try
        {
            return await AskForRenewalAsync(wish).WaitAsync(timeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            wish.Granted.TrySetCanceled();
            return null;
        }
    }

    /// <param name="generation">From <see cref="RenewAsync"/>.</param>
    public bool Holds(Guid generation) =>
        _standing is var standing && standing.Writer == generation && standing.IsValid(_clock!.Now);

    /// <param name="lost">Is called once, with the reason, when the lease runs out. It must not wait.</param>
    /// <returns>False if the lease has run out already.</returns>
    public bool TryWatch(object holder, Guid generation, Action<string> lost)
    {
        lock (_gate)
        {
            if (Holds(generation))
            {
                _holders[holder] = lost;
            }
            else
            {
                _holders.Remove(holder);
            }

            return _holders.ContainsKey(holder);
        }
    }

    public void Unwatch(object holder)
    {
        lock (_gate)
        {
            _holders.Remove(holder);
        }
    }

    public void Lose(string reason)
    {
        Action<string>[] holders;
        lock (_gate)
        {
            holders = [.. _holders.Values];
            _holders.Clear();
        }

        Array.ForEach(holders, lost => lost(reason));
    }

    public void Die(string reason)
    {
        _death = reason;
        Lose(reason);
        Declared?.Invoke();
    }

    /// <summary>For the member's actor alone.</summary>
    public void Declare(MemberId other)
    {
        // Those that Akka.Cluster has downed meanwhile need not be remembered.
        var kept = _dead.Count < VerdictRecord.VerdictsMax
            ? _dead
            : _dead.Intersect(_fellows.Select(fellow => fellow.Id));
        Volatile.Write(ref _dead, kept.Add(other));
        Declared?.Invoke();
    }

    private async Task<Guid> AskForRenewalAsync(RenewalWish wish)
    {
        await (CatchUpWithCluster?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
        (await _actor.Task.ConfigureAwait(false)).Tell(wish);
        return await wish.Granted.Task.ConfigureAwait(false);
    }

    private static MemberId IdOf(Address address, long uid) => MemberId.Of($"{address.Host}:{address.Port}", uid);

    private sealed class Provider : ExtensionIdProvider<SystemMember>
    {
        public override SystemMember CreateExtension(ExtendedActorSystem system) => new(system);
    }
}

/// <summary>To the member's actor: somebody waits for the next renewal.</summary>
internal sealed class RenewalWish : INoSerializationVerificationNeeded, Akka.Event.IDeadLetterSuppression
{
    public TaskCompletionSource<Guid> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
