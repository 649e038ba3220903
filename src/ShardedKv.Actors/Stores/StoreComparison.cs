using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Messages;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Stores;

/// <summary>To the region: other members of Akka.Cluster have another store, so this one serves no more.</summary>
internal sealed record StoreIsForeign(string Reason) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <summary>Compares this actor system's store with those of the older members of Akka.Cluster, by
/// <see cref="StoreRules"/>. Without Akka.Cluster it does nothing. Thread-safe.</summary>
internal sealed class StoreComparison : IExtension
{
    private const string ActorName = "sharded-kv-stores";

    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(2);

    /// <summary>How long journals wait while no older member says what its store is.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Members may begin to use a journal later, and those that were silent may answer.</summary>
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CallsInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RegionsInterval = TimeSpan.FromMilliseconds(500);

    private readonly ExtendedActorSystem _system;
    private readonly ClusterMembers _members;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<string> _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MemberStore _own;
    private volatile bool _isStarted;
    private volatile bool _isSettled;
    private volatile MemberStore[] _older = [];
    private IActorRef _region = ActorRefs.Nobody;
    private string? _warning;

    private StoreComparison(ExtendedActorSystem system)
    {
        (_system, _members, Calls) = (system, new ClusterMembers(system), new UnsafeCalls(system));
        ImmutableArray<string> roles =
            system.Settings.HasCluster ? [.. system.Settings.Config.GetStringList("akka.cluster.roles", [])] : [];
        _own = new MemberStore("", null, [], roles, IsRefused: false);
    }

    /// <summary>Completes, with the reason, if this member must not serve. That holds until it is restarted.</summary>
    public Task<string> Refused => _refused.Task;

    /// <summary>This member may use its store now: the comparison is done, or there is nobody to compare with.
    /// </summary>
    public bool IsClear =>
        !Refused.IsCompleted && (!_isStarted || _isSettled || _members.Older() is not { Count: > 0 });

    public UnsafeCalls Calls { get; }

    /// <summary>The node, which is told of the other histories among the members. A client has none.</summary>
    public IActorRef? Listener { get; set; }

    public static StoreComparison Get(ActorSystem system) => system.WithExtension<StoreComparison, Provider>();

    /// <summary>Called once, by the node or client.</summary>
    public void Start(IActorRef region)
    {
        if (_system.Settings.HasCluster)
        {
            _region = region;
            _isStarted = true;
            _system.SystemActorOf(Props.Create(() => new Responder(this)), ActorName);
            _ = Task.Run(RunAsync);
            _ = StopRegionsAsync();
            _ = WatchCallsAsync();
        }
    }

    public void StoreIs(ClusterId? store)
    {
        lock (_lock)
        {
            _own = _own with { Store = store?.Value };
        }
    }

    /// <param name="report">Null if the node has no history, or one that has stopped.</param>
    public void HistoryIs(HistoryReport? report)
    {
        lock (_lock)
        {
            _own = _own with { Store = report?.History.Cluster, History = _isStarted ? report?.Encode() : null };
        }
    }

    public void UsesJournal(string name) => Uses(StoreRules.Journal(name));

    public void UsesEntities(string typeName) => Uses(StoreRules.Entities(typeName));

    public void UsesFailover() => Uses(StoreRules.Failover);

    /// <summary>Waits for the comparison. Call it once the store has formed its cluster.</summary>
    /// <returns>Why this member must not serve; null if it may.</returns>
    public async Task<string?> RefusalAsync()
    {
        while (!IsClear && !Refused.IsCompleted && !_system.WhenTerminated.IsCompleted && _own.Store is not null)
        {
            await Task.Delay(Pause).ConfigureAwait(false);
        }

        return Refused.IsCompleted ? await Refused.ConfigureAwait(false) : null;
    }

    private void Uses(string use)
    {
        lock (_lock)
        {
            _own = _own.Uses.Contains(use) ? _own : _own with { Uses = _own.Uses.Add(use) };
            Evaluate();
        }
    }

    private async Task RunAsync()
    {
        long? began = null;
        while (!_system.WhenTerminated.IsCompleted && !Refused.IsCompleted)
        {
            if (_own.Store is not null && _members.Older() is { } older)
            {
                began ??= Stopwatch.GetTimestamp();
                var answers = await Task.WhenAll(older.Select(AskAsync)).ConfigureAwait(false);
                lock (_lock)
                {
                    _older = [.. answers.OfType<MemberStore>()];
                    Evaluate();
                    _isSettled |= _older.All(member => member.IsRefused)
                        || _older.Any(member => member is { Store: not null, IsRefused: false })
                        || Stopwatch.GetElapsedTime(began.Value) >= SilenceMax;
                }
            }

            await Task.Delay(_isSettled ? RepeatAfter : Pause).ConfigureAwait(false);
        }
    }

    private async Task WatchCallsAsync()
    {
        using var timer = new PeriodicTimer(CallsInterval);
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false) && !_system.WhenTerminated.IsCompleted)
        {
            Calls.Look(_older);
        }
    }

    /// <summary>Entities on a refused member could never recover, whenever their region is started.</summary>
    private async Task StopRegionsAsync()
    {
        await Refused.ConfigureAwait(false);
        var regions = new ShardRegions(_system);
        while (!_system.WhenTerminated.IsCompleted)
        {
            regions.StopAll();
            await Task.Delay(RegionsInterval).ConfigureAwait(false);
        }
    }

    private void Evaluate()
    {
        if (_own is not { Store: not null, IsRefused: false })
        {
            return;
        }

        var (refusal, warning) = StoreRules.Evaluate(_own, _older);
        var own = _own.Report();
        foreach (var other in _older.Where(member => member.Store is not null).Select(member => member.Report())
            .Where(other => HistoryRules.RelationOf(own, other) != HistoryRelation.Same))
        {
            var meeting = new Meeting(other) { MayBeIntended = refusal is null };
            Listener?.Tell(new HistoryFound(meeting), ActorRefs.NoSender);
        }

        if (refusal is not null)
        {
            _own = _own with { IsRefused = true };
            _region.Tell(new StoreIsForeign(refusal), ActorRefs.NoSender);
            _refused.SetResult(refusal);
        }
        else if (warning is not null && warning != _warning)
        {
            _warning = warning;
            Logging.GetLogger(_system, typeof(StoreComparison)).Warning("There are two stores: {0}", warning);
        }
    }

    /// <returns>Null if the member has no store.
    /// A member that is silent counts as one whose store is not known yet.</returns>
    private async Task<MemberStore?> AskAsync(Address member)
    {
        var silent = new MemberStore($"{member.Host}:{member.Port}", null, [], [], IsRefused: false);
        try
        {
            var identity = await _system.ActorSelection(new RootActorPath(member) / "system" / ActorName)
                .Ask<ActorIdentity>(new Identify(ActorName), AnswerMax).ConfigureAwait(false);
            if (identity.Subject is null)
            {
                return null;
            }

            var text = await identity.Subject.Ask<string>(ActorName, AnswerMax).ConfigureAwait(false);
            return JsonSerializer.Deserialize<MemberStore>(text) is { Uses.IsDefault: false, Roles.IsDefault: false } it
                && (it.Store is null || it.Report().History.Cluster == it.Store)
                ? it with { Address = silent.Address }
                : silent;
        }
        catch (Exception)
        {
            // It is asked again, whether it was slow, unreadable, or this actor system is stopping.
            return silent;
        }
    }

    private sealed class Responder(StoreComparison comparison) : UntypedActor
    {
        protected override void OnReceive(object message) =>
            Sender.Tell(JsonSerializer.Serialize(comparison._own with { Regions = comparison.Calls.Regions() }));
    }

    private sealed class Provider : ExtensionIdProvider<StoreComparison>
    {
        public override StoreComparison CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
