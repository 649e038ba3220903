using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Cuts;

/// <summary>A snapshot of a replica's store, which stays readable until it is disposed.</summary>
internal interface IPinnedStore : IDisposable
{
    ShardGroupMachine Machine { get; }

    IStoreSnapshot Snapshot { get; }
}

/// <summary>Keeps the snapshots that one replica has pinned for cuts, and answers the steps of a cut from
/// them.</summary>
/// <remarks>
/// <para>A snapshot is taken at <see cref="CutPhase.Pin"/> and never replaced. It becomes valid at
/// <see cref="CutPhase.Keep"/>, and only valid snapshots are exported. A snapshot is released when its cut is dropped,
/// when it expires, or when a newer one evicts it.</para>
/// <para>The class is not thread-safe. The replica's <c>ReplicaCuts</c> calls <see cref="Serve"/> for each step,
/// <see cref="Use"/> and <see cref="Sent"/> for exports, and <see cref="Sweep"/> to release expired snapshots.</para>
/// </remarks>
/// <param name="pin">Takes a snapshot of the store as it is now.</param>
internal sealed class CutPins<TStore>(GroupId group, ReplicaId replica, Func<TStore> pin) : IDisposable
    where TStore : IPinnedStore
{
    /// <summary>A valid cut is kept for this long after it was last asked for.</summary>
    public const long IdleMillisecondsMax = 60_000;

    /// <summary>A cut is kept for this long while it is not valid yet. It is also kept for this long after all its
    /// shards have been sent, in case the last one did not arrive.</summary>
    public const long ShortMillisecondsMax = 10_000;

    /// <summary>The maximum number of valid cuts, and separately of cuts that are not valid yet. Each snapshot keeps
    /// old rows on disk and in memory.</summary>
    public const int CutsMax = 4;

    /// <summary>A cut that was used within this time is not evicted for another. A running backup uses its cut more
    /// often than that.</summary>
    public const long InUseMilliseconds = 25_000;

    private readonly List<Pinned> _pins = [];

    public bool IsEmpty => _pins.Count == 0;

    public CutAnswer Serve(CutStep step, MonotonicTime now)
    {
        var pinned = _pins.Find(one => one.Cut == step.Cut);
        switch (step.Phase)
        {
            case CutPhase.Probe when HasCapacity(now):
                using (var store = pin())
                {
                    return AnswerOf(store);
                }

            case CutPhase.Pin:
                // A late duplicate must not replace the snapshot that has been checked.
                return AnswerOf((pinned ?? Add(step.Cut, now)).Store);
            case CutPhase.Check when pinned is { Store: var store } && store.Snapshot.Applied.Index == step.At:
                return CutTransactions.DecisionsOf(
                    store.Machine.ServedAt(store.Snapshot), store.Snapshot) is { } decisions
                    ? AnswerOf(store) with { Decisions = decisions }
                    : CutAnswer.Failed;
            case CutPhase.Keep when pinned is not null && pinned.Store.Snapshot.Applied.Index == step.At
                && (pinned.IsValid || HasCapacity(now)):
                if (!pinned.IsValid)
                {
                    EvictIfFull(isValid: true);
                    pinned.Decisions = step.Decisions;
                    pinned.Until = now.Milliseconds + IdleMillisecondsMax;
                }

                return AnswerOf(pinned.Store);
            case CutPhase.Drop when pinned is not null:
                Remove(pinned);
                return CutAnswer.Failed;
            default:
                return CutAnswer.Failed;
        }
    }

    /// <summary>Finds a valid cut for an export, and renews its expiry.</summary>
    /// <returns>Null if this replica does not have the cut. The snapshot can be read until the next call to this
    /// class.</returns>
    public (TStore Store, ImmutableArray<CutDecision> Decisions)? Use(Guid cut, ShardId shard, MonotonicTime now)
    {
        if (Find(cut, shard) is not { } pinned)
        {
            return null;
        }

        pinned.Until = now.Milliseconds + (pinned.Unsent.Count > 0 ? IdleMillisecondsMax : ShortMillisecondsMax);
        return (pinned.Store, pinned.Decisions);
    }

    /// <summary>Records that a shard's export has been sent completely.</summary>
    public void Sent(Guid cut, ShardId shard, MonotonicTime now)
    {
        Find(cut, shard)?.Unsent.Remove(shard);
        Use(cut, shard, now);
    }

    /// <summary>Releases the snapshots that have expired.</summary>
    public void Sweep(MonotonicTime now) => _pins.FindAll(one => one.Until <= now.Milliseconds).ForEach(Remove);

    public void Dispose() => _pins.ToList().ForEach(Remove);

    private Pinned? Find(Guid cut, ShardId shard) =>
        _pins.Find(one => one.Cut == cut && one.IsValid && one.Shards.Contains(shard));

    private CutAnswer AnswerOf(TStore store) => new(group, replica, store.Snapshot.Applied.Index, ShardsOf(store));

    private static ImmutableArray<ShardId> ShardsOf(TStore store) =>
        [.. store.Machine.ServedAt(store.Snapshot).Select(served => served.Shard)];

    private Pinned Add(Guid cut, MonotonicTime now)
    {
        EvictIfFull(isValid: false);
        var store = pin();
        try
        {
            _pins.Add(new Pinned(cut, store, ShardsOf(store)) { Until = now.Milliseconds + ShortMillisecondsMax });
            return _pins[^1];
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    private bool HasCapacity(MonotonicTime now) =>
        _pins.Count(one => one.IsValid
            && one.Until - now.Milliseconds > IdleMillisecondsMax - InUseMilliseconds) < CutsMax;

    private void EvictIfFull(bool isValid)
    {
        if (_pins.FindAll(one => one.IsValid == isValid) is { Count: >= CutsMax } full)
        {
            Remove(full.MinBy(one => one.Until)!);
        }
    }

    private void Remove(Pinned pinned)
    {
        _pins.Remove(pinned);
        pinned.Store.Dispose();
    }

    private sealed class Pinned(Guid cut, TStore store, ImmutableArray<ShardId> shards)
    {
        public Guid Cut => cut;

        public TStore Store => store;

        public ImmutableArray<ShardId> Shards { get; } = shards;

        public HashSet<ShardId> Unsent { get; } = [.. shards];

        /// <summary>Has its default value until the cut is valid.</summary>
        public ImmutableArray<CutDecision> Decisions { get; set; }

        public bool IsValid => !Decisions.IsDefault;

        public long Until { get; set; }
    }
}
