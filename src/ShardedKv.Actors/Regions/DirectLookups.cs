using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Regions;

/// <summary>Answers a collection's linearizable lookups from this node's own replicas, if it has a replica of every
/// group. The class is thread-safe.</summary>
/// <remarks>Sending a lookup to each leader, and the values back, costs more than reading them here.
/// <see cref="LookupRounds{TLookup}"/> decides when they may be read. Everything unusual is left to the region:
/// refusals, locked keys, moving shards and slow replicas.</remarks>
#pragma warning disable CA1001 // A semaphore whose wait handle is never used holds nothing to release.
internal sealed class DirectLookups(DirectReads direct, RequestInstruments instruments)
#pragma warning restore CA1001
{
    /// <summary>The most groups for which this path is used. A cluster with more has more nodes than replicas, or its
    /// rounds are long.</summary>
    private const int GroupsMax = 16;

    private const int WaitingMax = 1_024;
    private const int LookupsPerTask = 16;

    /// <summary>A lookup that needs more work, or has more rows, is read by itself so that no other waits for it.
    /// </summary>
    private const int ShortWorkMax = 8_000;

    private const int ShortRowsMax = 101;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(LookupRounds<PendingLookup>.SlowMilliseconds);

    private readonly Lock _gate = new();
    private readonly LookupRounds<PendingLookup> _rounds = new();

    /// <summary>Long lookups must leave disk threads for the replicas' other work.</summary>
    private readonly SemaphoreSlim _longReads = new(Math.Clamp(Environment.ProcessorCount, 2, 8));

    private int _waiting;

    private static MonotonicTime Now => new(Environment.TickCount64);

    /// <param name="request">A lookup, or the scan of a <see cref="LookupRange"/>.</param>
    /// <param name="viaRegion">The fallback, which sends the request through the region with the time that is
    /// left.</param>
    /// <returns>Null if the request has to go to the region.</returns>
    public Task<KvReply>? TryAsk(
        KvRequest request, TimeSpan deadline, RequestDoor door, Func<TimeSpan, Task<KvReply>> viaRegion,
        CancellationToken cancellation)
    {
        if (request.ReadAt is not ReadTier.LinearizableTier || deadline < 2 * WaitMax
            || direct.Routes is not { Meta.Placements.Count: <= GroupsMax } routes
            || RequestRules.Refusal(request, routes.Meta) is not null
            || (request as Lookup ?? LookupRange.LookupOf((Scan)request)) is not { } lookup)
        {
            return null;
        }

        PendingLookup? waiting = null;
        lock (_gate)
        {
            if (_rounds.IsFast && _waiting < WaitingMax)
            {
                _rounds.Add(waiting = new(lookup));
                Interlocked.Increment(ref _waiting);
            }
        }

        Begin();
        return waiting is null ? null : AwaitAsync(request, waiting, deadline, door, viaRegion, cancellation);
    }

    private async Task<KvReply> AwaitAsync(
        KvRequest request, PendingLookup waiting, TimeSpan deadline, RequestDoor door,
        Func<TimeSpan, Task<KvReply>> viaRegion, CancellationToken cancellation)
    {
        var (arrivedAt, parent) = (Stopwatch.GetTimestamp(), Spans.Current);
        try
        {
            await ((Task)waiting.Task).WaitAsync(WaitMax, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The leaders would be no faster at a read that is slow here, and would add their work to this one's.
            var reply = await waiting.Task.WaitAsync(waiting.IsConfirmed ? TimeLeft() : TimeSpan.Zero, cancellation)
                .ConfigureAwait(false);
            reply = waiting.ConfirmedBy is { } round
                ? await ReadLongAsync(waiting.Lookup, round, TimeLeft(), cancellation).ConfigureAwait(false)
                : reply;
            reply = reply is not null && request is Scan ? LookupRange.ToScanned(waiting.Lookup, reply) : reply;
            if (reply is not null)
            {
                instruments.Answered(request, door, arrivedAt, reply, shard: null);
                RequestSpan.OfDirectRead(request, door, parent, reply, place: null);
                return reply;
            }
        }
        catch (TimeoutException)
        {
            lock (_gate)
            {
                _rounds.IsFast = false;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }

        var left = deadline - Stopwatch.GetElapsedTime(arrivedAt);
        return await viaRegion(left > WaitMax ? left : WaitMax).ConfigureAwait(false);

        // The other half of the time is for the leaders, in case this node's disk hangs.
        TimeSpan TimeLeft() => new(Math.Max(0, ((deadline / 2) - Stopwatch.GetElapsedTime(arrivedAt)).Ticks));
    }

    /// <returns>Null if the lookup has to go to the region.</returns>
    private async Task<KvReply?> ReadLongAsync(
        Lookup lookup, Question round, TimeSpan timeout, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        if (!await _longReads.WaitAsync(timeout, cancellation).ConfigureAwait(false))
        {
            return null;
        }

        var read = new PendingLookup(lookup);
        round.Ports[0].OnDisk(() =>
        {
            try
            {
                Read([read], round, LookupScope.UsualWorkMax, isLast: false);
            }
            finally
            {
                _longReads.Release();
            }
        });
        var left = timeout - Stopwatch.GetElapsedTime(began);
        return await read.Task.WaitAsync(left > WaitMax ? left : WaitMax, cancellation).ConfigureAwait(false);
    }

    /// <summary>Begins a round, unless one is running.</summary>
    private void Begin()
    {
        var routes = direct.Routes;
        LookupRound<PendingLookup>? round;
        List<PendingLookup>? lost = null;
        lock (_gate)
        {
            round = routes is null ? null : _rounds.Begin(routes.Configuration, Now, out lost);
        }

        lost?.ForEach(static one => one.TrySetResult(null));
        if (round is not null)
        {
            new Question(this, routes!, Array.ConvertAll(round.Groups, direct.PortOf)!, round).Ask();
        }
    }

    private void Refused(Question question)
    {
        lock (_gate)
        {
            if (!_rounds.Refuse(question.Round))
            {
                return;
            }
        }

        question.Round.Lookups.ForEach(static one => one.TrySetResult(null));
        Retire(question);
    }

    private void Confirmed(Question question)
    {
        lock (_gate)
        {
            if (!_rounds.Confirm(question.Round, Now))
            {
                return;
            }
        }

        var lookups = question.Round.Lookups;
        lookups.ForEach(static one => one.IsConfirmed = true);
        foreach (var some in lookups.Chunk(LookupsPerTask))
        {
            question.Ports[0].OnDisk(() => Read(some, question, ShortWorkMax, isLast: some[^1] == lookups[^1]));
        }

        if (lookups.Count == 0)
        {
            Retire(question);
        }
    }

    private void Retire(Question question)
    {
        lock (_gate)
        {
            if (!_rounds.Retire(question.Round))
            {
                return;
            }
        }

        Begin();
    }

    /// <summary>Reads some lookups of a confirmed round from one snapshot of each group.</summary>
    /// <param name="isLast">They end the round.</param>
    private void Read(PendingLookup[] lookups, Question round, int workMax, bool isLast)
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
                if (isLast && one == lookups[^1])
                {
                    Retire(round);
                }

                var isLong = workMax == ShortWorkMax && one.Lookup.Limit > ShortRowsMax;
                var page = isLong ? null : local?.Read(one.Lookup, workMax, out isLong);
                one.ConfirmedBy = isLong && workMax == ShortWorkMax ? round : null;
                one.TrySetResult(page);
            }
        }
        catch (Exception failure) when (failure is StoreException or ObjectDisposedException)
        {
            // The ordinary reads that follow meet the same failure, and report it.
            Array.ForEach(lookups, static one => one.TrySetResult(null));
            Retire(round);
        }
        finally
        {
            stores.ForEach(held => held.Dispose());
        }
    }

    /// <summary>Holds a lookup that waits for a round. Its result is null if it has to go to the region.</summary>
    private sealed class PendingLookup(Lookup lookup)
        : TaskCompletionSource<KvReply?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Lookup Lookup => lookup;

        public bool IsConfirmed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        /// <summary>Set if it has turned out to be long, and has yet to be read by itself.</summary>
        public Question? ConfirmedBy { get; set; }
    }

    /// <summary>Asks every replica to confirm that it is current. All replicas get this same instance.</summary>
    private sealed record Question(
        DirectLookups Owner, RoutingView Routes, ReadPort[] Ports, LookupRound<PendingLookup> Round)
        : StateQuestion(ReadMode.Forwarded), INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>Sends the question to the replicas. They run on this thread, so their messages to one node leave in
        /// one frame.</summary>
        public void Ask()
        {
            if (Array.Exists(Ports, static port => port is not { IsOpen: true }))
            {
                Owner.Refused(this);
                return;
            }

            using var stretch = RequestThreads.Begin();
            Array.ForEach(Ports, port => port.Ask(this));
        }

        public override void Answer() => Owner.Confirmed(this);

        public override void Refuse(StateNotConfirmed refusal, MetaState? meta) => Owner.Refused(this);
    }
}
