using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Regions;

/// <summary>Answers a collection's linearizable lookups from this node's own replicas, if it has a replica of every
/// group. The class is thread-safe.</summary>
/// <remarks>
/// <para>Sending a lookup to each leader, and the values back, costs more than reading them here. All lookups that
/// arrive during one confirmation round share the next round, in which each replica confirms with its leader that it is
/// current. The lookups are then read locally. A lookup is served only by a round that began after it arrived.</para>
/// <para>Everything unusual is left to the region: refusals, locked keys, moving shards and slow replicas. After a slow
/// round, no lookup waits here until a round is fast again.</para>
/// </remarks>
internal sealed class DirectLookups(DirectReads direct, RequestInstruments instruments)
{
    /// <summary>The most groups for which this path is used. A cluster with more has more nodes than replicas, or its
    /// rounds are long.</summary>
    private const int GroupsMax = 16;

    private const int WaitingMax = 1_024;
    private const int LookupsPerTask = 16;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(250);

    /// <summary>A round is abandoned after this time, because a replica that stops never answers.</summary>
    private static readonly TimeSpan RoundIsLostAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private List<PendingLookup> _queued = [];
    private Round? _running;
    private int _waiting;
    private volatile bool _isFast;

    /// <param name="viaRegion">The fallback, which sends the lookup through the region with the time that is
    /// left.</param>
    /// <returns>Null if the request has to go to the region.</returns>
    public Task<KvReply>? TryAsk(
        Scan lookup, TimeSpan deadline, RequestDoor door, Func<TimeSpan, Task<KvReply>> viaRegion,
        CancellationToken cancellation)
    {
        if (lookup.Tier is not ReadTier.LinearizableTier || deadline < 2 * WaitMax
            || direct.Routes is not { Meta.Placements.Count: <= GroupsMax } routes
            || RequestRules.Refusal(lookup, routes.Meta) is not null)
        {
            return null;
        }

        var waiting = _isFast && _waiting < WaitingMax ? new PendingLookup(lookup) : null;
        Join(waiting);
        return waiting is null ? null : AwaitAsync(waiting, deadline, door, viaRegion, cancellation);
    }

    private async Task<KvReply> AwaitAsync(
        PendingLookup waiting, TimeSpan deadline, RequestDoor door, Func<TimeSpan, Task<KvReply>> viaRegion,
        CancellationToken cancellation)
    {
        var (arrivedAt, parent) = (Stopwatch.GetTimestamp(), Spans.Current);
        try
        {
            if (await waiting.Task.WaitAsync(WaitMax, cancellation).ConfigureAwait(false) is { } reply)
            {
                instruments.Answered(waiting.Lookup, door, arrivedAt, reply, shard: null);
                RequestSpan.OfDirectRead(waiting.Lookup, door, parent, reply, place: null);
                return reply;
            }
        }
        catch (TimeoutException)
        {
            _isFast = false;
        }

        var left = deadline - Stopwatch.GetElapsedTime(arrivedAt);
        return await viaRegion(left > WaitMax ? left : WaitMax).ConfigureAwait(false);
    }

    /// <summary>Queues a lookup for the next round, and starts that round if none is running. A running round began
    /// before the lookup arrived, so it cannot confirm it.</summary>
    /// <param name="waiting">Null to run a round only to measure how fast it is.</param>
    private void Join(PendingLookup? waiting)
    {
        Round? begun;
        lock (_gate)
        {
            if (waiting is not null)
            {
                _queued.Add(waiting);
                Interlocked.Increment(ref _waiting);
            }

            if (_running is { } lost && lost.Age > RoundIsLostAfter)
            {
                FallBackToRegion(lost.HasEnded ? [] : lost.Lookups);
                _running = null;
            }

            begun = _running is null ? Begin() : null;
        }

        begun?.Ask();
    }

    /// <summary>Creates the next round for the queued lookups. The caller holds the lock.</summary>
    /// <returns>Null if this node lacks an open replica of some group. The lookups then go to the region.</returns>
    private Round? Begin()
    {
        var (lookups, routes) = (_queued, direct.Routes);
        _queued = [];
        var ports =
            routes?.Configuration.Shards.Select(shard => shard.Group).Distinct().Select(direct.PortOf).ToArray();
        if (ports is null || Array.Exists(ports, port => port is not { IsOpen: true }))
        {
            _isFast = false;
            FallBackToRegion(lookups);
            return null;
        }

        return _running = new Round(this, routes!, ports!, lookups);
    }

    /// <summary>Ends a round, and reads its lookups if it was confirmed. The next round waits until the last of these
    /// lookups is being read. An earlier round would cost as many messages for fewer lookups, which would then wait for
    /// threads anyway.</summary>
    private void End(Round round, bool isConfirmed)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_running, round) || round.HasEnded)
            {
                return;
            }

            (round.HasEnded, _isFast) = (true, isConfirmed && round.Age < WaitMax);
        }

        if (!isConfirmed || round.Lookups.Count == 0)
        {
            FallBackToRegion(round.Lookups);
            StartNextRound(round);
            return;
        }

        foreach (var some in round.Lookups.Chunk(LookupsPerTask))
        {
            round.Ports[0].OnDisk(() =>
            {
                Interlocked.Add(ref _waiting, -some.Length);
                try
                {
                    Read(some, round);
                }
                catch (Exception failure) when (failure is StoreException or ObjectDisposedException)
                {
                    // The ordinary reads that follow meet the same failure, and report it.
                    Array.ForEach(some, one => one.TrySetResult(null));
                    StartNextRound(round);
                }
            });
        }
    }

    /// <summary>Retires a round that has ended, and starts the next one if lookups are queued.</summary>
    private void StartNextRound(Round ended)
    {
        Round? next = null;
        lock (_gate)
        {
            if (ReferenceEquals(_running, ended))
            {
                _running = null;
                next = _queued.Count > 0 ? Begin() : null;
            }
        }

        next?.Ask();
    }

    /// <summary>Completes the lookups with null, which sends them to the region.</summary>
    private void FallBackToRegion(List<PendingLookup> lookups)
    {
        Interlocked.Add(ref _waiting, -lookups.Count);
        lookups.ForEach(one => one.SetResult(null));
    }

    /// <summary>Reads a batch of lookups from one snapshot of each group.</summary>
    private void Read(PendingLookup[] lookups, Round round)
    {
        List<HeldStore> stores = new(round.Ports.Length);
        try
        {
            Array.ForEach(round.Ports, port => stores.Add(port.Hold()));
            IndexSource[] sources = [.. stores.Select(held => held.Generation.Shards!.IndexSourceAt(held.Snapshot))];
            var local = direct.MayUseAll(round.Routes.Configuration)
                ? new LocalLookups(sources, round.Routes.Configuration, round.Routes.Meta.Limits.Hashing)
                : null;
            foreach (var one in lookups)
            {
                if (one == round.Lookups[^1])
                {
                    StartNextRound(round);
                }

                one.SetResult(local?.Read(one.Lookup));
            }
        }
        finally
        {
            stores.ForEach(held => held.Dispose());
        }
    }

    /// <summary>Holds a lookup that waits for a round. Its result is null if it has to go to the region.</summary>
    private sealed class PendingLookup(Scan lookup)
        : TaskCompletionSource<KvReply?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Scan Lookup => lookup;
    }

    /// <summary>Asks every replica to confirm that it is current, and counts the confirmations. All replicas get this
    /// same instance.</summary>
    private sealed record Round(DirectLookups Owner, RoutingView Routes, ReadPort[] Ports, List<PendingLookup> Lookups)
        : StateQuestion(ReadMode.Forwarded), INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        private readonly long _beganAt = Stopwatch.GetTimestamp();
        private int _confirmed;

        public bool HasEnded { get; set; }

        public TimeSpan Age => Stopwatch.GetElapsedTime(_beganAt);

        /// <summary>Sends the question to the replicas. They run on this thread, so their messages to one node leave in
        /// one frame.</summary>
        public void Ask()
        {
            using var stretch = RequestThreads.Begin();
            Array.ForEach(Ports, port => port.Ask(this));
        }

        public override void Answer()
        {
            if (Interlocked.Increment(ref _confirmed) == Ports.Length)
            {
                Owner.End(this, isConfirmed: true);
            }
        }

        public override void Refuse(StateNotConfirmed refusal, MetaState? meta) => Owner.End(this, isConfirmed: false);
    }
}
