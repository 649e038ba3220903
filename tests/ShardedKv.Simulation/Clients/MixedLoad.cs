using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Linearizability.Checking;
using ShardedKv.MixedWorkload;
using ShardedKv.MixedWorkload.Clients;
using ShardedKv.MixedWorkload.Judging;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Collections;
using ShardedKv.Simulation.Entities;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>Runs rounds of the mixed workload in a world, and turns their verdicts into violations.</summary>
internal sealed class MixedLoad(World world, MixedProfile profile)
{
    private static readonly TimeSpan RoundMax = TimeSpan.FromMinutes(10);

    private readonly VirtualTasks _tasks = new(world.Time);
    private readonly List<(Round Round, Task<Judgement> Verdict)> _rounds = [];
    private readonly TellingClient? _teller = profile.HasTeller ? new(world, profile, world.Source("teller")) : null;
    private RestoreLoad? _restore;
    private SeatLoad? _seats;

    /// <summary>Whether the clients of all rounds have stopped.</summary>
    public bool IsClosing =>
        _rounds.Count == (profile.RaiseAt is null ? 1 : 2) && _rounds.TrueForAll(round => round.Round.IsClosing)
        && AreOthersDone && !profile.IsForCollections;

    public CollectionLoad? Collection { get; } = world.Scenario.HasCollection
        ? new(world, profile.Pace + TimeSpan.FromMilliseconds(profile.IsForCollections ? 60 : 300))
        : null;

    public EntityLoad? Entities => world.Scenario.HasEntities
        ? field ??= new(world, _tasks, profile.Pace + TimeSpan.FromMilliseconds(profile.IsForEntities ? 30 : 200))
        : null;

    /// <summary>Requests that got a definite answer.</summary>
    public long Answered { get; private set; }

    private bool AreOthersDone => _teller?.IsDone != false && _restore?.IsDone != false;

    public void Begin()
    {
        _teller?.Begin();
        Collection?.Begin();
        if (Collection is not null && world.Source("has seats").Chance(70))
        {
            var thinkMax = profile.Pace + TimeSpan.FromMilliseconds(profile.IsForCollections ? 40 : 300);
            (_seats = new(world, _tasks, thinkMax)).Begin();
        }

        Entities?.Begin();
        if (profile.IsForEntities)
        {
            Entities!.Restores = profile.RaiseAt is null;
            if (profile.RaiseAt is { } at)
            {
                world.Upgrade(at, () => Entities.Restores = true);
            }

            return;
        }

        if (world.Scenario.HasRestore)
        {
            // A restore ends the watches of its shards, so the workload begins after it, as an application does.
            var door = new PatientDoor(new RegionDoor(world, _tasks, world.Source("doors of the restore")), _tasks);
            (_restore = new RestoreLoad(world, _tasks, door)).Begin(then: () => Start(Options("a")));
            return;
        }

        Start(Options("a"));
        if (profile.RaiseAt is { } raiseAt)
        {
            world.Upgrade(raiseAt, () => Start(Options("b")));
        }
    }

    /// <exception cref="PropertyViolation">A reply was wrong, or a round could not be judged.</exception>
    public void End()
    {
        var end = world.Time.Now + RoundMax;
        if (!world.Time.RunUntil(
            end, () => _rounds.TrueForAll(round => round.Verdict.IsCompleted) && AreOthersDone
                && Entities?.IsDone != false && _seats?.IsDone != false))
        {
            throw new PropertyViolation(Property.Liveness, "a request of the mixed workload is never answered");
        }

        _restore?.End();
        Entities?.End();
        _seats?.End();
        foreach (var judgement in _rounds.Select(round => round.Verdict.GetAwaiter().GetResult()))
        {
            Answered += judgement.History.Count(exchange => exchange.IsDefinite);
            foreach (var exchange in judgement.History.OrderBy(exchange => exchange.Sent))
            {
                world.Trace.Line("history", $"{exchange}");
            }

            if (judgement.Verdict != Verdict.Ok)
            {
                var property = judgement.Verdict == Verdict.Illegal ? Property.ReferenceModel : Property.Unjudged;
                throw new PropertyViolation(property, judgement.Explanation);
            }

            CheckNobodyStarved(judgement);
        }
    }

    private void CheckNobodyStarved(Judgement judgement)
    {
        var starved = judgement.History.FirstOrDefault(exchange =>
            exchange.Deadline == world.Scenario.Load.Deadline && !exchange.IsDefinite);
        if (profile.IsCalm && starved is not null)
        {
            throw new PropertyViolation(Property.Starvation, $"nothing fails, and yet {starved}");
        }
    }

    private int SeedOf(string prefix) => world.Source($"round {prefix}").Next(int.MaxValue);

    private WorkloadOptions Options(string prefix) => new(SeedOf(prefix), prefix, ShardOf)
    {
        RequestsPerClient = profile.Requests,
        DurationMax = world.FaultsEndAt - world.Time.Now,
        ThinkMax = profile.ThinkMax,
        Deadline = world.Scenario.Load.Deadline,
        ShortDeadlineMax = profile.Pace * 4,
        ExpiryMax = (profile.Pace * 10) + profile.ThinkMax,
        LockTime = (profile.Pace * 20) + (profile.ThinkMax * 3),
        LargePercent = profile.LargePercent,
        Inspects = true,
        FavoursWeakReads = world.Scenario.ReadOnly is not null,
        ClockRateMax = 1000.0 / (1000 - world.Scenario.DriftPerMille),
        StalenessSlack = world.Scenario.Tick * 2,
    };

    private ShardId ShardOf(Key key) =>
        world.Meta.LastConfiguration().Find(RoutingKey.Of(key.Span, world.Scenario.Limits.Hashing))!.Shard;

    private void Start(WorkloadOptions options)
    {
        var door = new RegionDoor(world, _tasks, world.Source($"doors {options.Prefix}"));
        var client = new StoreClient(door, objects: new PatientDoor(door, _tasks));
        var round = new Round(options, _tasks, [.. Enumerable.Repeat(client, profile.Clients)], client);
        VirtualTasks.Inline(() => _rounds.Add((round, round.RunAsync())));
    }

    /// <summary>Asks until the answer is final. Uploads would otherwise pause by the real clock.</summary>
    private sealed class PatientDoor(IKvStore door, VirtualTasks tasks) : IKvStore
    {
        private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

        public async Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            var reply = await door.AskAsync(request, deadline, cancellation);
            while (reply is OutcomeUnknown or { MaySendAgain: true })
            {
                await tasks.DelayAsync(Pause);
                reply = await door.AskAsync(request, deadline, cancellation);
            }

            return reply;
        }
    }
}
