using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ShardedKv.Actors.Administration;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Backups;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Discovery;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Formation;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Recoveries;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Security;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Storage;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors;

/// <summary>
/// A node of the store, embedded in an actor system. <see cref="Get"/> starts it: the node opens its data directory,
/// finds the other nodes in <c>sharded-kv.bootstrap.nodes</c>, and serves requests through <see cref="Region"/> and
/// <see cref="Store"/>.
/// </summary>
/// <remarks>
/// The actor system needs <c>akka.actor.provider = remote</c> or <c>cluster</c>, unless this is the only node. With
/// Akka.Hosting, call <c>WithShardedKv</c> to start the node.
/// </remarks>
public sealed class ShardedKvExtension : IExtension
{
    private static readonly TimeSpan AskSlack = TimeSpan.FromSeconds(5);

    private readonly IActorRef _node;
    private readonly NodeGate _gate;
    private readonly ReadinessWatch _readiness;
    private readonly SharedPlacement _placement = new();
    private readonly NodeCondition _condition = new();
    private readonly Lazy<Task> _stopped;
    private readonly Task _backups;

    internal ShardedKvExtension(ExtendedActorSystem system)
    {
        if (system.HasExtension<ShardedKvClientNode>())
        {
            throw new InvalidOperationException(
                "This actor system is already a client of the store (ShardedKvClientNode). "
                + "Start the node before any code requests a client, or start it in a separate actor system.");
        }

        var search = DecidedSettings.FormationOf(system);
        Settings = ShardedKvSettings.From(
            DecidedSettings.Of(system), system.Provider.DefaultAddress, discovers: search is not null);
        foreach (var warning in PathSettings.Warnings(DecidedSettings.Of(system)))
        {
            system.Log.Warning("{0}", warning);
        }

        ShutdownSteps.CheckTimeFor(system, Settings);
        search ??= DnsContacts.ForNode(system, Settings.Dns);
        Preloading.Run(Settings.Journal);
        var given = DecidedSettings.Of(system).GetString(PathSettings.DataDirectory).Trim();
        var directory = DataDirectory.Open(
            DataPlaces.Of(system).Find(PathSettings.DataDirectory, given, DataDirectory.IsUsed), Settings.Node);
        NodeMeter? made = null;
        LinkAcceptor? acceptor = null;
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
            var opened = acceptor = LinkAcceptor.Open(system, settings, () => clock.Now.Milliseconds);
            ReportExpiryOf(acceptor?.Links.Certificates);
            if (acceptor?.Links is TcpLinks)
            {
                Ports.NoteNodePorts(system, settings.Links);
            }

            var end = new NodeEnd(CoordinatedShutdown.Get(system));
            var (placement, condition, calls) = (_placement, _condition, new NodeCalls(settings.Node));
            var unsafeCalls = Stores.StoreComparison.Get(system).Calls;
            condition.CallFindings = () => unsafeCalls.Findings;
            var clients = new ClientLoads(clock);
            var fence = new SharedFence(new ApplicationFence(system.Name, settings.Region.RefuseWhenQuarantined ?? system.Settings.HasCluster));
            var gate = _gate = new NodeGate(fence);
            var regions = Partitions = RegionPartitions.Start(system, settings, clock, meter.Requests, gate);
            var region = Region = regions.First;
            Operator = new NodeOperator(
                this, new ClusterRecovery(settings.Node, calls, Logging.GetLogger(system, typeof(ClusterRecovery))),
                BackupWork = new NodeBackups(this, calls, Logging.GetLogger(system, typeof(NodeBackups))));
            var cluster = Operator;
            var controller = Controller = system.SystemActorOf(
                Props.Create(() => new ControllerProxy(cluster)), ControllerProxy.ActorName);
            var found = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            NodesFound = search is null ? Task.CompletedTask : found.Task;
            _node = search is { } gathering
                ? system.SystemActorOf(
                    FormationActor.Of(gathering, settings, directory, clock, region, end, Probe(), StartWith),
                    FormationActor.ActorName)
                : Start(settings);
            Access = new ReplicatedAccess(this, _node, condition.Access, calls);
            Inspector = new NodeInspector(this, DecidedSettings.Of(system), calls, clients);
            (Backups, Origin) = (new BackupReport(this, calls), new ClusterOrigin(this));
            Ended = EndAsync(_node, end, acceptor);
            _readiness = new ReadinessWatch(_node, Ended, gate);
            _ = _readiness.RunAsync(Logging.GetLogger(system, typeof(ReadinessWatch)));
            var timeOfDay = new ClusterClock(calls, () => condition.Access.State);
            Store = new RegionStore(Partitions, system, settings.Region.Deadline, timeOfDay, _readiness)
            {
                Level = () => condition.Access.State?.FeatureLevel,
            };
            _ = new ObjectCleaning(Store, condition, clock, Logging.GetLogger(system, typeof(ObjectCleaning))).RunAsync(Ended);
            Collections = new CollectionCare(
                Store, new NodeCluster(this, calls), condition, Logging.GetLogger(system, typeof(CollectionCare)));
            _ = Collections.RunAsync(Ended);
            condition.TakeLastPoint = new LastPoint(this, Logging.GetLogger(system, typeof(LastPoint))).TakeAsync;
            _backups = Task.WhenAll(
                new StartRestore(this, condition, calls, Logging.GetLogger(system, typeof(StartRestore))).RunAsync(),
                ScheduledBackups.Start(
                    this, directory, condition, calls, Logging.GetLogger(system, typeof(ScheduledBackups))));

            LinkProbe? Probe() => opened is null ? null : new LinkProbe(opened.Links, settings, system, clock);

            IActorRef StartWith(ImmutableArray<FirstNode> first)
            {
                found.SetResult();
                return Start(settings.With(first));
            }

            IActorRef Start(ShardedKvSettings with) => system.SystemActorOf(
                Props.Create(() => new NodeActor(new NodeSpec(with, directory, clock, region, fence, meter, end, opened,
                    placement, condition, calls, regions, clients, controller))).WithDispatcher(NodeActor.Dispatcher),
                NodeActor.ActorName);
        }
        catch
        {
            made?.Dispose();
            _ = acceptor?.CloseAsync();
            directory.Dispose();
            throw;
        }

        _stopped = new Lazy<Task>(StopNodeAsync);

        // Entities that are handed off in between write their last state through a node that serves.
        ShutdownSteps.Register(system, Region, ("sharded-kv-hand-over", HandOverAsync), ("sharded-kv-stop", StopAsync));
    }

    /// <summary>
    /// The actor that receives requests. Ask or Tell it a <see cref="Core.Requests.KvRequest"/>, or a
    /// <see cref="Regions.RegionRequest"/> to set a deadline. It replies to the sender with one
    /// <see cref="Core.Requests.KvReply"/>.
    /// </summary>
    /// <remarks>
    /// Actors in other systems can use it too, if their requests and replies fit into Akka.Remote's frames. They should
    /// rather use their own node or a <see cref="ShardedKvClientNode"/>, which has no such limit and keeps working when
    /// this node is lost.
    /// </remarks>
    public IActorRef Region { get; }

    /// <summary>
    /// The way to the cluster's controller, on whichever node that runs. Ask it for a <see cref="Join"/>,
    /// <see cref="JoinAuto"/>, <see cref="Leave"/> or <see cref="Move"/>, and it replies with an
    /// <see cref="OperationAnswer"/>. It also takes <see cref="QueryConfiguration"/> and
    /// <see cref="SubscribeToConfigurations"/>.
    /// </summary>
    /// <remarks>Each message is a new change. To retry one safely, give it an ID with <see cref="Operator"/>.</remarks>
    public IActorRef Controller { get; }

    /// <summary>
    /// The task-based API for the same requests. In an actor, receive the reply as a message with
    /// <c>Store.AskAsync(...).PipeTo(Self)</c>.
    /// </summary>
    public Core.Requests.IKvStore Store { get; }

    /// <summary>The API for inspecting and administering the cluster.</summary>
    public Core.Operations.IClusterOperator Operator { get; }

    /// <summary>
    /// This node's current view of where each key is stored. It never blocks, and is <see cref="KvPlacement.Unknown"/>
    /// until the node knows a shard map. Subscribe to <see cref="KvPlacementChanged"/> to be told about changes.
    /// </summary>
    public KvPlacement Placement => _placement.Now;

    /// <summary>Who was heard of last as the group's leader: also one that has only begun. Null: nobody.</summary>
    internal KvLeader? NewestLeader(GroupId group) => _placement.Newest.GetValueOrDefault(group);

    internal bool IsStopping(NodeName node) => _placement.Stopping.Contains(node);

    /// <inheritdoc cref="SharedPlacement.ReplicasOf"/>
    internal Address[] ReplicasOf(Key key) => _placement.ReplicasOf(key);

    /// <summary>
    /// This node's metrics. The meter is named <c>ShardedKv</c>, has the tag <c>node</c>, and is disposed when the node
    /// stops.
    /// </summary>
    public Meter Meter { get; }

    /// <summary>
    /// Completes with a description of the reason when this node has stopped, either after <see cref="StopAsync"/> or
    /// because it failed. The actor system keeps running, but the node cannot be started in it again. An application
    /// that cannot work without the store should then exit.
    /// </summary>
    public Task<string> Ended { get; }

    /// <summary>Why only a restart of the process can help this node; null: nothing calls for one.</summary>
    internal string? RestartReason =>
        Ended.IsCompletedSuccessfully ? Ended.Result : _gate.DeathReason ?? _condition.RestartReason;

    /// <summary>Completes when a process that runs only this node should end, so that it is started again.</summary>
    internal Task<string> EndedOrGaveUp => Task.WhenAny(Ended, _condition.GaveUp).Unwrap();

    internal ShardedKvSettings Settings { get; }

    /// <summary>Completes when the node knows its bootstrap nodes. Until then it cannot ask the meta group.</summary>
    internal Task NodesFound { get; }

    internal RequestInstruments Requests { get; }

    internal RegionPartitions Partitions { get; }

    internal ReplicatedAccess Access { get; }

    internal NodeInspector Inspector { get; }

    internal BackupReport Backups { get; }

    internal NodeBackups BackupWork { get; }

    internal ClusterOrigin Origin { get; }

    internal PortWarnings Ports => _condition.Ports;

    internal Engine.Histories.HistoryChoice? HistoryChoice => _condition.HistoryChoice;

    /// <summary>Why the node takes no requests for now; null if it takes them.</summary>
    internal string? Refusal => _gate.Refusal;

    internal StartWait StartWait => _gate.Start;

    internal bool IsRestoring => _readiness.IsRestoring;

    /// <summary>
    /// Returns the default <c>sharded-kv</c> settings and the registration of the store's serializer, as a fallback for
    /// the system's configuration. Using it is optional, because <see cref="Get"/> adds the same defaults.
    /// </summary>
    public static Config DefaultConfig() => ShardedKvSettings.Defaults;

    /// <summary>
    /// Returns this actor system's node, and starts it on the first call. The node may not be serving yet when this
    /// returns: requests wait for it until their deadline, and <c>Store.WaitUntilReadyAsync()</c> waits longer.
    /// </summary>
    /// <exception cref="SettingsException">A setting is missing or invalid.</exception>
    /// <exception cref="DataDirectoryException">The data directory cannot be used.</exception>
    /// <exception cref="LogException">The node's log cannot be created.</exception>
    /// <exception cref="InvalidOperationException">
    /// The system already has a <see cref="ShardedKvClientNode"/>.
    /// </exception>
    /// <exception cref="NotSupportedException">The store does not work with this version of Akka.NET.</exception>
    public static ShardedKvExtension Get(ActorSystem system) =>
        system.WithExtension<ShardedKvExtension, ShardedKvExtensionProvider>();

    /// <summary>As <see cref="Region"/>, without an actor's costs.</summary>
    /// <returns>What goes on with it must not wait (<see cref="RegionAsk"/>).</returns>
    internal Task<Core.Requests.KvReply> AskAsync(
        Core.Requests.KvRequest request, TimeSpan deadline, RequestDoor acceptor, CancellationToken cancellation) =>
        Partitions.AskAsync(request, deadline, acceptor, TaskCreationOptions.None, cancellation);

    /// <summary>Has the group led from where entities of the application are. Where that cannot be, or an operator keeps leaders in their places, nothing happens; <see cref="Placement"/>
    /// tells what came of it.</summary>
    internal void MoveLeader(GroupId group, NodeName from, Address to)
    {
        if (Settings.SpreadLeaders)
        {
            _node.Tell(new MoveLeader(group, from, $"{to.Host}:{to.Port}"), ActorRefs.NoSender);
        }
    }

    /// <summary>Sends a change to the meta group. It may get lost.</summary>
    internal void Propose(MetaCommand change) => _node.Tell(change, ActorRefs.NoSender);

    internal Task<HistoryKept> KeepAsync(string history) =>
        _gate.AskAsync<HistoryKept>(_node, new KeepHistory(history), AskSlack);

    /// <summary>Reports the nodes, groups and shards as this node sees them.</summary>
    /// <param name="wait">
    /// How long to wait for other nodes. Those that do not answer are reported as unreachable.
    /// </param>
    /// <exception cref="AskTimeoutException">This node did not answer, for example because it has stopped.</exception>
    public Task<ClusterStatus> StatusAsync(TimeSpan wait) =>
        _gate.AskAsync<ClusterStatus>(_node, new StatusQuery(wait), wait + AskSlack);

    /// <summary>Reports whether this node can serve requests now.</summary>
    public async Task<NodeHealth> HealthAsync()
    {
        var health = await _readiness.HealthAsync(HealthQuery.Instance).ConfigureAwait(false);
        return Ended.IsCompleted
            ? health
            : health.WarningOf(_condition.Certificates.Warning).WarningOf(_condition.BackupWarning)
                .WarningOf(_condition.HistoryWarning).WarningOf(_condition.LoginWarning);
    }

    /// <summary>What the cluster keeps of itself, as this node knows it now; null while it knows nothing. It may lag behind, for long on a node that is cut off:
    /// <see cref="ConfirmedMetaAsync"/> does not.</summary>
    internal async Task<MetaState?> MetaAsync() =>
        (await _gate.AskAsync<MetaAnswer>(_node, MetaQuery.Instance, AskSlack)
            .ConfigureAwait(false)).State;

    /// <summary>What the cluster keeps of itself, with all that was acknowledged anywhere before this call. It takes a quorum of the meta group; without one the
    /// answer after <paramref name="wait"/> is that nobody has confirmed it.</summary>
    internal Task<MetaConfirmation> ConfirmedMetaAsync(TimeSpan wait) =>
        _gate.AskAsync<MetaConfirmation>(_node, new ConfirmedMetaQuery(wait), wait + AskSlack);

    /// <summary>A shard as a whole, from the replica here that leads its group.</summary>
    /// <exception cref="AskTimeoutException">No answer within <paramref name="wait"/>.</exception>
    internal Task<ExportAnswer> ExportAsync(ShardId shard, TimeSpan wait) => ExportAsync(shard, null, wait);

    /// <summary>A shard as it was at the instant of a cut, from the replica here that keeps it.</summary>
    /// <exception cref="AskTimeoutException">No answer within <paramref name="wait"/>.</exception>
    internal Task<ExportAnswer> ExportAsync(ShardId shard, CutPlace? cut, TimeSpan wait) =>
        ExportAsync(new ExportQuery(shard, cut), wait);

    /// <exception cref="AskTimeoutException">No answer within <paramref name="wait"/>.</exception>
    internal Task<ExportAnswer> ExportAsync(ExportQuery query, TimeSpan wait) =>
        _gate.AskAsync<ExportAnswer>(_node, query, wait);

    /// <summary>
    /// Submits an administrative operation and waits until it has taken effect. Prefer the same method of
    /// <see cref="Operator"/>, which returns <see cref="OperationAnswer.Unknown"/> instead of throwing if this node
    /// does not answer.
    /// </summary>
    /// <param name="id">
    /// An idempotency key. Calling again with the same id and operation, at any node, returns the operation's outcome
    /// without repeating it.
    /// </param>
    /// <param name="operation">The operation.</param>
    /// <param name="wait">How long to wait. The operation continues after that.</param>
    /// <exception cref="ArgumentException">
    /// The operation has an uninitialized list or a node without a name.
    /// </exception>
    /// <exception cref="AskTimeoutException">This node did not answer, for example because it has stopped.</exception>
    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait)
    {
        ArgumentNullException.ThrowIfNull(operation);
        return operation.IsIncomplete
            ? throw new ArgumentException(
                $"{operation.GetType().Name} has an uninitialized list or a node without a name", nameof(operation))
            : Core.Operations.PendingOperations.ExplainAsync(Operator, id, _gate.AskAsync<OperationAnswer>(
                _node, new OperationQuery(id, operation, wait), wait + AskSlack));
    }

    /// <summary>
    /// Stops the node gracefully: it hands its leaderships to other nodes, answers the waiting requests, and closes its
    /// replicas and data directory. Later requests are refused, and <see cref="Ended"/> completes. You can call it more
    /// than once. With <c>sharded-kv.node.temporary</c>, the node first hands over its replicas too.
    /// </summary>
    /// <remarks>
    /// CoordinatedShutdown does this automatically. It hands over the leaderships in the phase
    /// <c>before-service-unbind</c>, and closes the node in <c>before-actor-system-terminate</c>, so the application's
    /// services and sharded entities can use the store until they have stopped.
    /// </remarks>
    public Task StopAsync() => _stopped.Value;

    private static async Task<string> EndAsync(IActorRef node, NodeEnd end, LinkAcceptor? acceptor)
    {
        await node.WatchAsync().ConfigureAwait(false);
        if (acceptor is not null)
        {
            await acceptor.CloseAsync().ConfigureAwait(false);
        }

        return end.Reason;
    }

    /// <summary>Tells the other nodes that this one is about to stop, before its actor system begins to shut down.
    /// </summary>
    internal void AnnounceStop() => _node.Tell(HandOverLeaderships.Instance, ActorRefs.Nobody);

    /// <summary>A node that has ended leads nothing.</summary>
    private async Task HandOverAsync() =>
        await Task.WhenAny(_node.Ask<HandedOver>(HandOverLeaderships.Instance, AskSlack), Ended).ConfigureAwait(false);

    internal CollectionCare Collections { get; }

    internal void ReportJobs(IReadOnlyList<HealthFinding>? findings) =>
        _condition.JobFindings = findings is [_, ..] ? findings : null;

    internal void RefreshCertificates() => _condition.Certificates.Refresh();

    /// <summary>Includes a certificate in the node's health, status and metrics.</summary>
    /// <param name="files">Null if the port in question has no TLS.</param>
    internal void ReportExpiryOf(CertificateFiles? files)
    {
        if (files is null)
        {
            return;
        }

        var all = _condition.Certificates;
        all.Add(files);
        if (all.Count == 1)
        {
            CertificateInstruments.Create(Meter, () => all.FirstExpiry);
        }
    }

    private async Task StopNodeAsync()
    {
        await HandOverAsync().ConfigureAwait(false);
        _node.Tell(StopNode.Instance);
        await Ended.ConfigureAwait(false);

        // An interrupted backup or restore takes its files back, unless the target hangs.
        await _backups.WaitAsync(AskSlack).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
