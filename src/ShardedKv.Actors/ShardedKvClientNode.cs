using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using ShardedKv.Actors.Clients;
using ShardedKv.Actors.Gatherings;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Serialization;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors;

/// <summary>
/// The store for an actor system that has no part of it: no replica, no data directory. <see cref="Region"/> and <see cref="Store"/> take requests as those of a node do, bring each to where
/// its key's group is led, and go on with other nodes when one is lost.
/// </summary>
/// <remarks>The actor system needs <c>akka.actor.provider = remote</c> or <c>cluster</c>, and the name that the nodes' have. Values go over links of the store's own, which this process opens; none
/// has to be let in here. Where the nodes' links have TLS, set <c>sharded-kv.links.tls</c>.</remarks>
public sealed class ShardedKvClientNode : IExtension
{
    private static readonly TimeSpan AskSlack = TimeSpan.FromSeconds(5);

    private readonly SharedPlacement _placement = new();
    private readonly ILinkTransport _links;
    private readonly IActorRef _client;
    private readonly Lazy<Task> _stopped;

    internal ShardedKvClientNode(ExtendedActorSystem system, ShardedKvClientOptions options)
    {
        if (system.HasExtension<ShardedKvExtension>())
        {
            throw new InvalidOperationException(
                "This actor system is already a node of the store. Use ShardedKvExtension.Get(system), "
                + "which can do everything that a client can.");
        }

        if (system.Provider is not IRemoteActorRefProvider && !system.Settings.Setup.Get<LinkSetup>().HasValue)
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
        var unnamed = options.Nodes.Where(node => !node.Contains('@', StringComparison.Ordinal)).Select(node => AddressOf(system, node)).ToList();
        var clock = new NodeClock(WakingTime.Best);
        var fence = new SharedFence(new ApplicationFence(system.Name, settings.Region.RefuseWhenQuarantined ?? system.Settings.HasCluster));
        var links = _links = LinkSetup.TransportOf(system, settings.Links, Logging.GetLogger(system, typeof(TcpLinks)));
        var placement = _placement;
        Meter = NodeMeter.Create(settings.Node.Value);
        settings.Memory.Publish(Meter);
        CertificateInstruments.Create(Meter, links.Certificates);
        var requests = Requests = new RequestInstruments(Meter);
        var region = Region = system.SystemActorOf(
            Props.Create(() => new RegionActor(settings.Region, settings.Node, clock, requests, fence)).OnRequestThreads(), RegionActor.ActorName);
        _client = system.SystemActorOf(Props.Create(() => new ClientActor(settings, unnamed, links, region, clock, fence, placement)), NodeActor.ActorName);
        if (options.Search is { } search)
        {
            var client = _client;
            system.SystemActorOf(Props.Create(() => new ClientSearch(search, settings.Node, client)), GatheringActor.ActorName);
        }

        Store = new RegionStore(region, system, settings.Region.Deadline);
        _stopped = new Lazy<Task>(StopClientAsync);
        OrderlyEnd.Register(system, region, ("sharded-kv-client-downed", () => Task.CompletedTask), ("sharded-kv-client-stop", StopAsync));
    }

    /// <summary>As <see cref="ShardedKvExtension.Region"/>.</summary>
    public IActorRef Region { get; }

    /// <summary>As <see cref="ShardedKvExtension.Store"/>.</summary>
    public IKvStore Store { get; }

    /// <summary>As <see cref="ShardedKvExtension.Placement"/>, with the same messages to subscribers.</summary>
    public KvPlacement Placement => _placement.Now;

    /// <summary>As <see cref="ShardedKvExtension.NewestLeader"/>.</summary>
    internal KvLeader? NewestLeader(GroupId group) => _placement.Newest.GetValueOrDefault(group);

    /// <summary>The requests' instruments, as a node has them. The tag <c>node</c> is this client's name, another one at each start.</summary>
    public Meter Meter { get; }

    internal ShardedKvSettings Settings { get; }

    internal RequestInstruments Requests { get; }

    /// <summary>Starts the client, or gives the one that runs in this system.</summary>
    /// <param name="options">Of the first call; later ones change nothing.</param>
    /// <exception cref="SettingsException">A setting is missing or out of range.</exception>
    /// <exception cref="InvalidOperationException">The system is a node of the store.</exception>
    public static ShardedKvClientNode Get(ActorSystem system, ShardedKvClientOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        return (ShardedKvClientNode)system.RegisterExtension(new Provider(options ?? new ShardedKvClientOptions()))!;
    }

    /// <summary>Whether requests can be answered now.</summary>
    public async Task<NodeHealth> HealthAsync() =>
        _stopped.IsValueCreated ? new NodeHealth.NotServing(ClientActor.Stopped) : await _client.Ask<NodeHealth>(HealthQuery.Instance, AskSlack).ConfigureAwait(false);

    /// <summary>Ends the links. Requests that wait are answered, and later ones are refused. CoordinatedShutdown does it after the application's services and entities. Calling it again is
    /// harmless.</summary>
    public Task StopAsync() => _stopped.Value;

    private static Address AddressOf(ExtendedActorSystem system, string node) => NodeAddresses.Of(system, node)
        ?? throw new SettingsException($"{nameof(ShardedKvClientOptions)}.{nameof(ShardedKvClientOptions.Nodes)}", $"'{node}' is not of the form host:port or name@host:port");

    private async Task StopClientAsync()
    {
        Region.Tell(new StopAccepting(ClientActor.Stopped));
        await _client.GracefulStop(AskSlack).ConfigureAwait(false);
        await _links.DisposeAsync().ConfigureAwait(false);
        Meter.Dispose();
    }

    private sealed class Provider(ShardedKvClientOptions options) : ExtensionIdProvider<ShardedKvClientNode>
    {
        public override ShardedKvClientNode CreateExtension(ExtendedActorSystem system) => new(system, options);
    }
}
