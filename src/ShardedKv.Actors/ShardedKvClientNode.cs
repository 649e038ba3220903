using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Clients;
using ShardedKv.Actors.Discovery;
using ShardedKv.Actors.Formation;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Security;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors;

/// <summary>
/// A client of the store for an actor system that stores no data itself. <see cref="Region"/> and <see cref="Store"/>
/// accept the same requests as a node's do, send each to the leader for its key, and fail over when a node is lost.
/// </summary>
/// <remarks>
/// The actor system needs <c>akka.actor.provider = remote</c> or <c>cluster</c>, and the same name as the nodes'
/// systems. Requests travel over the store's own connections, which the client opens, so the store needs no extra
/// inbound port here. If the nodes use TLS, set <c>sharded-kv.links.tls</c> here too.
/// </remarks>
public sealed class ShardedKvClientNode : IExtension
{
    private static readonly TimeSpan AskSlack = TimeSpan.FromSeconds(5);

    private readonly SharedPlacement _placement = new();
    private readonly ILinkTransport _links;
    private readonly IActorRef _client;
    private readonly ReadinessWatch _readiness;
    private readonly Lazy<Task> _stopped;

    internal ShardedKvClientNode(ExtendedActorSystem system, ShardedKvClientOptions options)
    {
        if (system.HasExtension<ShardedKvExtension>())
        {
            throw new InvalidOperationException(
                "This actor system is already a node of the store. Use ShardedKvExtension.Get(system), "
                + "which can do everything that a client can.");
        }

        if (!RemoteSystems.HasRemoting(system) && !system.Settings.Setup.Get<LinkSetup>().HasValue)
        {
            throw new SettingsException(
                "akka.actor.provider",
                "is local, but a client must connect to the store's nodes; set it to remote or cluster");
        }

        system.Settings.InjectTopLevelFallback(ShardedKvSettings.Defaults);
        SerializerBindings.Complete(system);
        IEnumerable<string>? named = options.Search is not null ? [] : options.Nodes.Count == 0 ? null : options.Nodes.Where(node => node.Contains('@', StringComparison.Ordinal));
        var settings = Settings =
            ShardedKvSettings.OfClient(system.Settings.Config, new NodeName($"client-{Guid.NewGuid():N}"), named);
        var search = named is null ? DnsContacts.ForClient(system, settings.Dns) : options.Search;
        var unnamed = options.Nodes.Where(node => !node.Contains('@', StringComparison.Ordinal)).Select(node => AddressOf(system, node)).ToList();
        var clock = new NodeClock(WakingTime.Best);
        var fence = new SharedFence(new ApplicationFence(system.Name, settings.Region.RefuseWhenQuarantined ?? system.Settings.HasCluster));
        var gate = new NodeGate(fence);
        var links = _links = LinkSetup.TransportOf(system, settings.Links, Logging.GetLogger(system, typeof(TcpLinks)));
        var placement = _placement;
        Meter = NodeMeter.Create(settings.Node.Value);
        settings.Memory.Publish(Meter);
        CertificateInstruments.Create(Meter, links.Certificates);
        var requests = Requests = new RequestInstruments(Meter);
        var partitions = RegionPartitions.Start(system, settings, clock, requests, gate);
        var region = Region = partitions.First;
        var (calls, known) = (new NodeCalls(settings.Node), new KnownAccess());
        _client = system.SystemActorOf(
            Props.Create(() =>
                new ClientActor(settings, unnamed, links, partitions, clock, fence, placement, requests, calls, known)),
            NodeActor.ActorName);
        if (search is not null)
        {
            var client = _client;
            system.SystemActorOf(
                Props.Create(() => new ClientSearch(search, settings.Node, client)), FormationActor.ActorName);
        }

        _readiness = new ReadinessWatch(_client, EndAsync(_client), gate);
        _ = _readiness.RunAsync(Logging.GetLogger(system, typeof(ReadinessWatch)));
        var timeOfDay = new ClusterClock(calls, () => known.State);
        Store = new RegionStore(partitions, system, settings.Region.Deadline, timeOfDay, _readiness)
        {
            Level = () => known.State?.FeatureLevel,
        };
        _stopped = new Lazy<Task>(StopClientAsync);
        ShutdownSteps.Register(system, region, ("sharded-kv-client-downed", () => Task.CompletedTask),
            ("sharded-kv-client-stop", StopAsync));
    }

    /// <summary>
    /// The actor that receives requests. Ask or Tell it a <see cref="KvRequest"/>, or a <see cref="RegionRequest"/> to
    /// set a deadline. It replies to the sender with one <see cref="KvReply"/>.
    /// </summary>
    public IActorRef Region { get; }

    /// <summary>The task-based API for the same requests.</summary>
    public IKvStore Store { get; }

    /// <summary>
    /// This client's current view of where each key is stored. It never blocks. Subscribe to
    /// <see cref="KvPlacementChanged"/> to be told about changes.
    /// </summary>
    public KvPlacement Placement => _placement.Now;

    /// <summary>As <see cref="ShardedKvExtension.NewestLeader"/>.</summary>
    internal KvLeader? NewestLeader(GroupId group) => _placement.Newest.GetValueOrDefault(group);

    /// <inheritdoc cref="SharedPlacement.ReplicasOf"/>
    internal Address[] ReplicasOf(Key key) => _placement.ReplicasOf(key);

    /// <summary>
    /// The client's request metrics, which have the same names as a node's. The tag <c>node</c> is the client's
    /// generated name, which changes with each start.
    /// </summary>
    public Meter Meter { get; }

    internal ShardedKvSettings Settings { get; }

    internal RequestInstruments Requests { get; }

    internal bool IsRestoring => _readiness.IsRestoring;

    /// <summary>Returns this actor system's client, and starts it on the first call.</summary>
    /// <param name="system">The actor system.</param>
    /// <param name="options">The nodes to contact. Only the first call uses them.</param>
    /// <exception cref="SettingsException">A setting is missing or invalid.</exception>
    /// <exception cref="InvalidOperationException">The system is already a node of the store.</exception>
    /// <exception cref="NotSupportedException">The store does not work with this version of Akka.NET.</exception>
    public static ShardedKvClientNode Get(ActorSystem system, ShardedKvClientOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        return (ShardedKvClientNode)system.RegisterExtension(new Provider(options ?? new ShardedKvClientOptions()))!;
    }

    /// <summary>Reports whether the client can serve requests now.</summary>
    public async Task<NodeHealth> HealthAsync() => _stopped.IsValueCreated
        ? new NodeHealth.NotServing(ClientActor.Stopped)
        : await _readiness.HealthAsync(HealthQuery.Instance).ConfigureAwait(false);

    /// <summary>
    /// Closes the client's connections. Waiting requests are answered, and later ones are refused. CoordinatedShutdown
    /// calls this after the application's services and entities have stopped. You can call it more than once.
    /// </summary>
    public Task StopAsync() => _stopped.Value;

    private static Address AddressOf(ExtendedActorSystem system, string node) => NodeAddresses.Of(system, node)
        ?? throw new SettingsException($"{nameof(ShardedKvClientOptions)}.{nameof(ShardedKvClientOptions.Nodes)}", $"'{node}' is not of the form host:port or name@host:port");

    private static async Task<string> EndAsync(IActorRef client)
    {
        await client.WatchAsync().ConfigureAwait(false);
        return ClientActor.Stopped;
    }

    private async Task StopClientAsync()
    {
        Region.Tell(new StopAccepting(ClientActor.Stopped));
        await _client.GracefulStop(AskSlack).ConfigureAwait(false);
        await _links.DisposeAsync().ConfigureAwait(false);
        Meter.Dispose();
    }

    private sealed class Provider(ShardedKvClientOptions options) : ExtensionIdProvider<ShardedKvClientNode>
    {
        public override ShardedKvClientNode CreateExtension(ExtendedActorSystem system)
        {
            AkkaVersions.Require();
            return new(system, options);
        }
    }
}
