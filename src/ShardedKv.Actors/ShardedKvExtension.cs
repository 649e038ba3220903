using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Gatherings;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Links.Remoting;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Serialization;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Routing;
using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Actors;

/// <summary>
/// The store in an actor system. <see cref="Get"/> starts this node: it opens the data directory, finds the other nodes of
/// <c>sharded-kv.bootstrap.nodes</c> and serves through <see cref="Region"/>.
/// </summary>
/// <remarks>The actor system needs <c>akka.actor.provider = remote</c> (or cluster), unless it is the only node. It is not named ShardedKv, because that is a
/// namespace wherever this one is used.</remarks>
public sealed class ShardedKvExtension : IExtension
{
    private static readonly TimeSpan AskSlack = TimeSpan.FromSeconds(5);

    private readonly IActorRef _node;
    private readonly CertificateFiles? _certificates;
    private readonly SharedPlacement _placement = new();
    private readonly NodeCondition _condition = new();
    private readonly Lazy<Task> _stopped;

    internal ShardedKvExtension(ExtendedActorSystem system)
    {
        if (system.HasExtension<ShardedKvClientNode>())
        {
            throw new InvalidOperationException(
                "This actor system is already a client of the store (ShardedKvClientNode). "
                + "Start the node before any code requests a client, or start it in a separate actor system.");
        }

        Settings = ShardedKvSettings.From(DecidedSettings.Of(system));
        Preloading.Run(Settings.Journal);
        var directory = DataDirectory.Open(Settings.DataDirectory, Settings.Node);
        NodeMeter? made = null;
        LinkDoor? door = null;
        try
        {
            NodeJournal.Prepare(system, directory, Settings.Journal);
            SerializerBindings.Complete(system);
            var log = NodeJournal.LogDirectory(system, Settings.Journal);
            var meter = made = new NodeMeter(Settings.Node.Value, Settings.Store.Memory!, () => log is null ? null : OpenLogs.Of(log)?.Status);
            (Meter, Requests) = (meter.Meter, meter.Requests);
            Settings.Memory.Publish(Meter);
            var clock = new NodeClock(WakingTime.Best);
            var settings = Settings;
            RemotingGuard.Install(system);
            var opened = door = LinkDoor.Open(system, settings, () => clock.Now.Milliseconds);
            _certificates = door?.Links.Certificates;
            CertificateInstruments.Create(Meter, _certificates);
            var end = new NodeEnd(CoordinatedShutdown.Get(system));
            var (placement, condition) = (_placement, _condition);
            var fence = new SharedFence(new ApplicationFence(system.Name, settings.Region.RefuseWhenQuarantined ?? system.Settings.HasCluster));
            var region = system.SystemActorOf(
                Props.Create(() => new RegionActor(settings.Region, settings.Node, clock, meter.Requests, fence)).OnRequestThreads(), RegionActor.ActorName);
            Region = region;
            Store = new RegionStore(region, system, settings.Region.Deadline);
            Operator = new NodeOperator(this);
            _node = DecidedSettings.GatheringOf(system) is { } gathering
                ? system.SystemActorOf(GatheringActor.Of(gathering, settings.Node, directory, clock, region, end, first => Start(settings.With(first))), GatheringActor.ActorName)
                : Start(settings);
            Ended = EndAsync(_node, end, door);
            _ = new ObjectCleaning(Store, condition, clock, Logging.GetLogger(system, typeof(ObjectCleaning))).RunAsync(Ended);

            IActorRef Start(ShardedKvSettings with) => system.SystemActorOf(
                Props.Create(() => new NodeActor(new NodeSpec(with, directory, clock, region, fence, meter, end, opened, placement, condition))).WithDispatcher(NodeActor.Dispatcher), NodeActor.ActorName);
        }
        catch
        {
            made?.Dispose();
            _ = door?.CloseAsync();
            directory.Dispose();
            throw;
        }

        _stopped = new Lazy<Task>(StopNodeAsync);

        // Entities that are handed off in between write their last state through a node that serves.
        OrderlyEnd.Register(system, Region, ("sharded-kv-hand-over", HandOverAsync), ("sharded-kv-stop", StopAsync));
    }

    /// <summary>
    /// The door for requests: Ask or Tell it a <see cref="Core.Requests.KvRequest"/> or a <see cref="Regions.RegionRequest"/>; the answer is one
    /// <see cref="Core.Requests.KvReply"/>. Actors of other systems may ask it, too, as far as requests and answers fit into Akka.Remote's frames; better they ask the region of their own node or
    /// client (<see cref="ShardedKvClientNode"/>), which goes on when this node is lost, and takes values of any size.
    /// </summary>
    public IActorRef Region { get; }

    /// <summary>The same door for whoever is no actor, or would rather await a typed answer. An actor takes the answer as a message: <c>Store.AskAsync(...).PipeTo(Self)</c>.</summary>
    public Core.Requests.IKvStore Store { get; }

    /// <summary>The door for operators: what the cluster has decided, groups that join or leave, shards that move, nodes that are drained.</summary>
    public Core.Operations.IClusterOperator Operator { get; }

    /// <summary>Where each key lives, as this node knows it now; number 0 while it knows nothing. Never waits. Whoever wants to hear of changes subscribes to
    /// <see cref="KvPlacementChanged"/>.</summary>
    public KvPlacement Placement => _placement.Now;

    /// <summary>Who was heard of last as the group's leader: also one that has only begun. Null: nobody.</summary>
    internal KvLeader? NewestLeader(GroupId group) => _placement.Newest.GetValueOrDefault(group);

    /// <summary>This node's instruments. Its name is ShardedKv, its tag <c>node</c>; it ends with the node.</summary>
    public Meter Meter { get; }

    /// <summary>
    /// Ends when this node does, with the reason in words: after <see cref="StopAsync"/>, or because it failed. The actor system goes on, and this node
    /// does not begin again in it: an application that is of no use without it ends then.
    /// </summary>
    public Task<string> Ended { get; }

    /// <summary>Why only a restart of the process can help this node; null: nothing calls for one.</summary>
    internal string? RestartReason => Ended.IsCompletedSuccessfully ? Ended.Result : _condition.RestartReason;

    /// <summary>Completes when a process that runs only this node should end, so that it is started again.</summary>
    internal Task<string> EndedOrGaveUp => Task.WhenAny(Ended, _condition.GaveUp).Unwrap();

    internal ShardedKvSettings Settings { get; }

    internal RequestInstruments Requests { get; }

    /// <summary>
    /// The defaults of the section <c>sharded-kv</c> and the serializer's registration. A fallback for the system's config; when it is left out,
    /// <see cref="Get"/> adds the same.
    /// </summary>
    public static Config DefaultConfig() => ShardedKvSettings.Defaults;

    /// <summary>Starts the node, or gives the one that runs in this system.</summary>
    /// <exception cref="SettingsException">A setting is missing or out of range.</exception>
    /// <exception cref="DataDirectoryException">The data directory cannot be used.</exception>
    /// <exception cref="LogException">The segmented log cannot be made.</exception>
    public static ShardedKvExtension Get(ActorSystem system) =>
        system.WithExtension<ShardedKvExtension, ShardedKvExtensionProvider>();

    /// <summary>As <see cref="Region"/>, without an actor's costs.</summary>
    /// <returns>What goes on with it must not wait (<see cref="RegionAsk"/>).</returns>
    /// <exception cref="TimeoutException">The region has not answered within <paramref name="timeout"/>.</exception>
    internal Task<Core.Requests.KvReply> AskAsync(
        Core.Requests.KvRequest request,
        TimeSpan deadline,
        RequestDoor door,
        TimeSpan timeout,
        CancellationToken cancellation)
    {
        var ask = new RegionAsk(request, deadline, door);
        using (RequestThreads.Begin())
        {
            Region.Tell(ask, ActorRefs.NoSender);
        }

        return ask.WaitAsync(Region, timeout, cancellation);
    }

    /// <summary>Has the group led from where entities of the application are. Where that cannot be, or an operator keeps leaders in their places, nothing happens; <see cref="Placement"/>
    /// tells what came of it.</summary>
    internal void MoveLeader(GroupId group, NodeName from, Address to)
    {
        if (Settings.SpreadLeaders)
        {
            _node.Tell(new MoveLeader(group, from, $"{to.Host}:{to.Port}"), ActorRefs.NoSender);
        }
    }

    /// <summary>The cluster as this node sees it; nodes that do not answer within <paramref name="wait"/> are shown as unreachable.</summary>
    public Task<ClusterStatus> StatusAsync(TimeSpan wait) => _node.Ask<ClusterStatus>(new StatusQuery(wait), wait + AskSlack);

    /// <summary>Whether this node can serve now.</summary>
    public async Task<NodeHealth> HealthAsync()
    {
        var health = _node.Ask<NodeHealth>(HealthQuery.Instance, AskSlack);
        return await Task.WhenAny(health, Ended).ConfigureAwait(false) == health
            ? (await health.ConfigureAwait(false)).WarningOf(_certificates)
            : new NodeHealth.NotServing(await Ended.ConfigureAwait(false));
    }

    /// <summary>What the cluster keeps of itself, as this node knows it now; null while it knows nothing. It may lag behind, for long on a node that is cut off:
    /// <see cref="ConfirmedMetaAsync"/> does not.</summary>
    public async Task<MetaState?> MetaAsync() => (await _node.Ask<MetaAnswer>(MetaQuery.Instance, AskSlack).ConfigureAwait(false)).State;

    /// <summary>What the cluster keeps of itself, with all that was acknowledged anywhere before this call. It takes a quorum of the meta group; without one the
    /// answer after <paramref name="wait"/> is that nobody has confirmed it.</summary>
    public Task<MetaConfirmation> ConfirmedMetaAsync(TimeSpan wait) => _node.Ask<MetaConfirmation>(new ConfirmedMetaQuery(wait), wait + AskSlack);

    /// <summary>A shard as a whole, from the replica here that leads its group.</summary>
    /// <exception cref="AskTimeoutException">No answer within <paramref name="wait"/>.</exception>
    public Task<ExportAnswer> ExportAsync(ShardId shard, TimeSpan wait) => _node.Ask<ExportAnswer>(new ExportQuery(shard), wait);

    /// <summary>Has groups join or leave, or a shard moved. The answer comes once it is in force, at the latest after <paramref name="wait"/>.</summary>
    /// <param name="id">Chosen by the caller: the same again, at any node, is the same operation and gets its outcome.</param>
    /// <exception cref="ArgumentException">The operation has a list that was never set, or a node without a name.</exception>
    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait)
    {
        ArgumentNullException.ThrowIfNull(operation);
        return operation.IsIncomplete
            ? throw new ArgumentException(
                $"{operation.GetType().Name} has an uninitialized list or a node without a name", nameof(operation))
            : _node.Ask<OperationAnswer>(new OperationQuery(id, operation, wait), wait + AskSlack);
    }

    /// <summary>
    /// Stops in order: other nodes lead its groups, requests that wait are answered, replicas, stores and data directory are closed. Whatever <see cref="Region"/>
    /// is asked afterwards it refuses, and <see cref="Ended"/> has its reason. Calling it again is harmless.
    /// </summary>
    /// <remarks>CoordinatedShutdown does the same in two phases: leaderships go in before-service-unbind, and the rest is closed in before-actor-system-terminate, after
    /// the application's services and sharded entities. Until then requests are served.</remarks>
    public Task StopAsync() => _stopped.Value;

    private static async Task<string> EndAsync(IActorRef node, NodeEnd end, LinkDoor? door)
    {
        await node.WatchAsync().ConfigureAwait(false);
        if (door is not null)
        {
            await door.CloseAsync().ConfigureAwait(false);
        }

        return end.Reason;
    }

    /// <summary>A node that has ended leads nothing.</summary>
    private async Task HandOverAsync() =>
        await Task.WhenAny(_node.Ask<HandedOver>(HandOverLeaderships.Instance, AskSlack), Ended).ConfigureAwait(false);

    private async Task StopNodeAsync()
    {
        await HandOverAsync().ConfigureAwait(false);
        _node.Tell(StopNode.Instance);
        await Ended.ConfigureAwait(false);
    }
}
