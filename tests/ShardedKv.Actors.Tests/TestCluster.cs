using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Tests;

/// <summary>Actor systems of one process that form a cluster, each with a data directory of its own. Their links are in memory, and without ports, unless the test says that they
/// speak through Akka.Remote, too.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    /// <summary>A bound against hanging, not a measure.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _root = Directory.CreateTempSubdirectory("skv-actors-").FullName;
    private readonly int[] _ports;
    private readonly ActorSystem?[] _systems;
    private readonly List<ActorSystem> _others = [];
    private readonly int _groups;
    private readonly int _first;
    private readonly string _settings;
    private readonly string _akka;
    private readonly bool _remoting;
    private readonly LinkNetwork _network = new();

    /// <param name="settings">More of the section sharded-kv.</param>
    /// <param name="first">So many are named in the settings of all; the others join. 0: all are.</param>
    /// <param name="akka">More of the settings beside it.</param>
    /// <param name="remoting">They have Akka.Remote, and links over TCP.</param>
    public TestCluster(int nodes, int groups = 3, string settings = "", int first = 0, string akka = "", bool remoting = false)
    {
        _remoting = remoting;
        _settings = settings;
        _akka = akka;
        _first = first == 0 ? nodes : first;
        _ports = FreePorts(nodes);
        _systems = new ActorSystem?[nodes];
        _groups = groups;
    }

    public int Nodes => _systems.Length;

    /// <summary>What every link in memory adds to a round trip.</summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>What the links of client nodes add to that.</summary>
    public TimeSpan ClientRoundTrip { get; init; }

    /// <summary>The nodes that start with <c>sharded-kv.node.read-only</c>.</summary>
    public int[] ReadOnlyNodes { get; init; } = [];

    public string DirectoryOf(int node) => Path.Combine(_root, $"n{node + 1}");

    public ShardedKvExtension this[int node] => ShardedKvExtension.Get(_systems[node]!);

    public ActorSystem System(int node) => _systems[node]!;

    public static async Task<TestCluster> StartAsync(int nodes, int groups = 3, string settings = "", int first = 0, string akka = "", bool remoting = false)
    {
        var cluster = new TestCluster(nodes, groups, settings, first, akka, remoting);
        await cluster.StartAllAsync();
        return cluster;
    }

    public void Start(int node) => _systems[node] = Run(node, DirectoryOf(node), _ports[node]);

    /// <summary>Its next start is at another address, which the settings of those that run do not name.</summary>
    public void Move(int node) => _ports[node] = FreePorts(1)[0];

    /// <summary>It and the others hear nothing of each other. Not for a cluster with Akka.Remote.</summary>
    public void CutOff(int node) => Array.ForEach(_ports, port => _network.Cut(AddressAt(port), AddressAt(_ports[node])));

    /// <summary>Breaks only the link between the two.</summary>
    public void Cut(int one, int other) => _network.Cut(AddressAt(_ports[one]), AddressAt(_ports[other]));

    public void Heal(int node) => Array.ForEach(_ports, port => _network.Heal(AddressAt(port), AddressAt(_ports[node])));

    /// <summary>Another process under the name of a node that is stopped now, with a copy of its data directory as it is.</summary>
    public Func<ShardedKvExtension> CopyOf(int node)
    {
        var copy = DirectoryOf(node) + "-copy";
        foreach (var file in Directory.GetFiles(DirectoryOf(node), "*", SearchOption.AllDirectories))
        {
            var to = Path.Combine(copy, Path.GetRelativePath(DirectoryOf(node), file));
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Copy(file, to);
        }

        return () =>
        {
            _others.Add(Run(node, copy, FreePorts(1)[0]));
            return ShardedKvExtension.Get(_others[^1]);
        };
    }

    /// <summary>An actor system without a node, once it can ask.</summary>
    /// <param name="cutFrom">The nodes that it cannot reach directly.</param>
    public async Task<ShardedKvClientNode> ClientAsync(params int[] cutFrom)
    {
        var port = FreePorts(1)[0];
        Array.ForEach(cutFrom, node => _network.Cut(AddressAt(port), AddressAt(_ports[node])));
        _others.Add(Create("", port));
        var client = ShardedKvClientNode.Get(_others[^1]);
        await UntilAsync(async () => await client.HealthAsync() is NodeHealth.Serving);
        return client;
    }

    private static string AddressAt(int port) => $"127.0.0.1:{port}";

    private ActorSystem Run(int node, string directory, int port)
    {
        var role = ReadOnlyNodes.Contains(node) ? ", read-only = on" : "";
        var system = Create(
            $$"""node { name = n{{node + 1}}, data-directory = "{{directory.Replace('\\', '/')}}"{{role}} }""", port);
        ShardedKvExtension.Get(system);
        return system;
    }

    /// <param name="node">Its section of the settings.</param>
    private ActorSystem Create(string node, int port)
    {
        var bootstrap = string.Join(", ", _ports.Take(_first).Select((port, i) => $"\"n{i + 1}@127.0.0.1:{port}\""));
        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            akka.actor.provider = {{(_remoting ? "remote" : "local")}}
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            akka.coordinated-shutdown.exit-clr = off
            akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
            sharded-kv {
              {{node}}
              bootstrap.nodes = [{{bootstrap}}]
              shards = 16
              groups = {{_groups}}
              {{_settings}}
            }
            {{_akka}}
            """).WithFallback(ShardedKvExtension.DefaultConfig());
        var roundTrip = node.Length == 0 ? RoundTrip + ClientRoundTrip : RoundTrip;
        var setup = BootstrapSetup.Create().WithConfig(config);
        return ActorSystem.Create("kv", _remoting
            ? ActorSystemSetup.Create(setup)
            : setup.And(DistantLinks.Around(_network.NodeSetup(AddressAt(port)), roundTrip)));
    }

    public async Task StartAllAsync()
    {
        for (var i = 0; i < Nodes; i++)
        {
            Start(i);
        }

        for (var i = 0; i < Nodes; i++)
        {
            await ServingAsync(i);
        }
    }

    /// <summary>Ends when the node says that it serves.</summary>
    /// <remarks>The first nodes of a test run start together while their code is being compiled. On a busy machine one
    /// of them can take longer for its first answer than a single question waits.</remarks>
    public Task ServingAsync(int node) => UntilAsync(async () =>
    {
        try
        {
            return await this[node].HealthAsync() is not NodeHealth.NotServing;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    });

    /// <summary>Ends when every shard is served by the group that the newest configuration gives it to, and no group has anything of another's.</summary>
    public Task SettledAsync(int node) => UntilAsync(async () =>
    {
        var status = await this[node].StatusAsync(TimeSpan.FromSeconds(1));
        return status.Shards.All(shard => shard.State == "Serving");
    });

    public static async Task UntilAsync(Func<Task<bool>> isIt)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await isIt())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), patience.Token);
        }
    }

    /// <summary>Names of the directories of replicas' stores.</summary>
    public IEnumerable<string> StoresOf(int node) => Directory.GetDirectories(Path.Combine(DirectoryOf(node), "stores")).Select(path => Path.GetFileName(path));

    /// <summary>Ends when the node knows such a state of g0.</summary>
    public async Task<MetaState> MetaAsync(int node, Predicate<MetaState> isIt)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            if (await this[node].MetaAsync() is { } state && isIt(state))
            {
                return state;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), patience.Token);
        }
    }

    /// <summary>In order: what waits is answered, stores are flushed.</summary>
    public async Task StopAsync(int node)
    {
        await StopAsync(_systems[node]!);
        _systems[node] = null;
    }

    /// <summary>One after the other, the data group's leader last: nobody leads after it, so its replicas end at the same entry.</summary>
    public async Task StopAllAsync()
    {
        var leader = (await this[0].StatusAsync(TimeSpan.FromSeconds(2))).Groups.Single(group => group.Group == 1).LeaderNode;
        foreach (var node in Enumerable.Range(0, Nodes).OrderBy(node => $"n{node + 1}" == leader))
        {
            await StopAsync(node);
        }
    }

    private static Task<Akka.Done> StopAsync(ActorSystem system) => CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);

    public async Task<KvReply> AskAsync(int node, KvRequest request) =>
        await this[node].Region.Ask<KvReply>(request, Patience);

    /// <param name="deadline">After which the answer is that there is none.</param>
    public async Task<KvReply> AskAsync(int node, KvRequest request, TimeSpan deadline) =>
        await this[node].Region.Ask<KvReply>(new RegionRequest(request, deadline), Patience);

    /// <summary>Asks until the answer is final; every other answer has to be one that says the request may be sent again.</summary>
    public async Task<KvReply> AskUntilDoneAsync(int node, KvRequest request)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            var reply = await AskAsync(node, request);
            if (!reply.MaySendAgain)
            {
                return reply;
            }

            Assert.False(request.IsWrite && reply is OutcomeUnknown, "a write without a session of its own cannot be repeated");
            patience.Token.ThrowIfCancellationRequested();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var other in _others)
        {
            await StopAsync(other);
        }

        for (var i = 0; i < Nodes; i++)
        {
            if (_systems[i] is not null)
            {
                await StopAsync(i);
            }
        }

        Directory.Delete(_root, recursive: true);
    }

    /// <summary>Each with the one that its node's links take by themselves.</summary>
    private static int[] FreePorts(int count)
    {
        var (listeners, ports) = (new List<TcpListener>(), new List<int>());
        while (ports.Count < count)
        {
            var port = Listen(0);
            if (port is { } free && Listen(LinkSettings.DefaultPort(free)) is not null)
            {
                ports.Add(free);
            }
        }

        listeners.ForEach(listener => listener.Stop());
        return [.. ports];

        int? Listen(int port)
        {
            var listener = new TcpListener(IPAddress.Loopback, port);
            try
            {
                listener.Start();
                listeners.Add(listener);
                return ((IPEndPoint)listener.LocalEndpoint).Port;
            }
            catch (SocketException)
            {
                return null;
            }
        }
    }
}
