using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Links.Remoting;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>The store's transport for Akka.Remote beside Akka's own, and the guard on the latter.</summary>
public sealed class RemotingTransportTests : IAsyncLifetime
{
    private const string Ours = $"akka.remote.dot-netty.tcp.transport-class = \"{RemotingTransport.ClassName}\"\n";

    private readonly TestFolder _folder = new();
    private readonly Issuer _root = new("root");
    private readonly List<ActorSystem> _systems = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        _folder.Dispose();
    }

    [Theory]
    [InlineData(false, true, "little-endian"), InlineData(false, false, "big-endian")]
    [InlineData(true, true, "little-endian"), InlineData(true, false, "little-endian")]
    public async Task It_exchanges_messages_with_Akkas_transport(bool tls, bool oursDials, string byteOrder)
    {
        var settings = $"akka.remote.dot-netty.tcp.byte-order = {byteOrder}\n"
            + (tls ? _root.Install(_folder.Path, "n1", _root.Pem) : "");
        var (ours, akkas) = (Start(Ours + settings), StartWithAkkasTransport(settings));
        var (from, to) = oursDials ? (ours, akkas) : (akkas, ours);
        string[] sent = [.. Enumerable.Range(0, 200).Select(number => new string('x', number * 500))];

        var echoes = await Task.WhenAll(sent.Select(text => EchoAsync(from, to, text)));

        Assert.Equal(sent, echoes);
    }

    [Theory]
    [InlineData("off", "accept", "akka.tcp"), InlineData("accept", "off", "akka.tcp")]
    [InlineData("accept", "prefer", "akka.tcp"), InlineData("prefer", "accept", "akka.ssl.tcp")]
    [InlineData("prefer", "require", "akka.ssl.tcp"), InlineData("require", "prefer", "akka.ssl.tcp")]
    public async Task Systems_whose_TLS_modes_are_one_step_apart_reach_each_other(string from, string to, string scheme)
    {
        var (here, there) = (StartIn(from), StartIn(to));

        var echo = await here.ActorSelection($"{AddressOf(there).WithProtocol(scheme)}/user/echo")
            .Ask<string>("hello", TestCluster.Patience);

        Assert.Equal(("hello", scheme), (echo, AddressOf(here).Protocol));

        ActorSystem StartIn(string mode) => Start(mode == "off"
            ? ""
            : $"{_root.Install(_folder.Path, mode, _root.Pem)}{TlsSettings.Section}.mode = {mode}\n");
    }

    /// <summary>The first frame arrives with the end of the handshake only by chance, so several dial.</summary>
    [Fact]
    public async Task The_first_message_to_Akkas_transport_over_TLS_does_not_wait_for_a_heartbeat()
    {
        var settings = "akka.remote.transport-failure-detector.heartbeat-interval = 100s\n"
            + _root.Install(_folder.Path, "n1", _root.Pem);
        var akkas = StartWithAkkasTransport(settings);

        for (var dialled = 0; dialled < 8; dialled++)
        {
            Assert.Equal("hello", await EchoAsync(Start(settings), akkas, "hello"));
        }
    }

    [Fact]
    public async Task An_intermediate_authority_may_be_the_only_one_that_both_ends_know()
    {
        var team = new Issuer("team", _root);
        var here = Start(team.Install(_folder.Path, "n1", team.Pem, withChain: false));
        var there = Start(new Issuer("below", team).Install(_folder.Path, "n2", team.Pem));

        Assert.Equal("hello", await EchoAsync(here, there, "hello"));
    }

    [Fact]
    public async Task Redials_for_a_watch_of_an_actor_behind_a_bad_port_stop_nothing()
    {
        using var bad = new BadPort();
        var system = (ExtendedActorSystem)Start(_root.Install(_folder.Path, "n1", _root.Pem));
        var watched = system.Provider.ResolveActorRef($"akka.ssl.tcp://test@127.0.0.1:{bad.Port}/user/echo");

        system.ActorOf(Props.Create(() => new Watcher(watched)));
        await bad.DialledAsync(3);

        Assert.Null(CoordinatedShutdown.Get(system).ShutdownReason);
    }

    [Fact]
    public async Task An_applications_own_validator_is_not_passed_over()
    {
        var asked = new TaskCompletionSource();
        var settings = _root.Install(_folder.Path, "n1", _root.Pem);
        var own = new DotNettySslSetup(
            _root.Issue("app"), false, true, (_, _, _, _, _) => asked.TrySetResult() || true);
        _systems.Add(ActorSystem.Create("test", RemotingTls.SetupFor(Config(settings)).And(own)));

        Assert.Equal("hello", await EchoAsync(_systems[0], Start(settings), "hello"));
        Assert.True(asked.Task.IsCompleted);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_flood_on_the_port_closes_idle_connections_and_spares_those_of_nodes(bool isOurs)
    {
        var (here, there) = (Start(""), Start(isOurs ? Ours : ""));
        RemotingGuard.Install((ExtendedActorSystem)there);
        await EchoAsync(here, there, "before");
        var ended = 0;
        Func<int> count = () => Interlocked.Increment(ref ended);
        here.EventStream.Subscribe(
            here.ActorOf(Props.Create(() => new Listener(count))),
            typeof(Akka.Remote.DisassociatedEvent));
        var flood = Enumerable.Range(0, HandshakeGate.HandshakesMax + 1).Select(_ => new TcpClient()).ToList();
        foreach (var client in flood)
        {
            await client.ConnectAsync(IPAddress.Loopback, AddressOf(there).Port!.Value);
        }

        // Sooner than any time-out would close it.
        await Task.WhenAny(flood[0].GetStream().ReadAsync(new byte[1]).AsTask())
            .WaitAsync(HandshakeGate.HandshakeTimeMax * 0.9);

        Assert.Equal("after", await EchoAsync(here, there, "after"));
        Assert.Equal(0, ended);
        flood.ForEach(client => client.Dispose());
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static Task<string> EchoAsync(ActorSystem from, ActorSystem to, string text) =>
        from.ActorSelection($"{AddressOf(to)}/user/echo").Ask<string>(text, TestCluster.Patience);

    private static Config Config(string settings) => ConfigurationFactory.ParseString(settings + """
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote { retry-gate-closed-for = 100ms, watch-failure-detector.heartbeat-interval = 100ms }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """);

    private ActorSystem Start(string settings) =>
        Add(ActorSystem.Create("test", RemotingTls.SetupFor(Config(settings))));

    private ActorSystem StartWithAkkasTransport(string settings)
    {
        var setup = RemotingTls.SetupFor(Config(settings));
        var tls = setup.Get<DotNettySslSetup>().HasValue ? "akka.remote.dot-netty.tcp.enable-ssl = on\n" : "";
        return Add(ActorSystem.Create("test", setup.And(BootstrapSetup.Create().WithConfig(Config(settings + tls)))));
    }

    private ActorSystem Add(ActorSystem system)
    {
        system.ActorOf(Props.Create(() => new Listener(() => 0)), "echo");
        _systems.Add(system);
        return system;
    }

    /// <summary>Akka.Remote ends a watch when it cannot connect, so this one watches again.</summary>
    private sealed class Watcher : ReceiveActor
    {
        public Watcher(IActorRef watched)
        {
            Context.Watch(watched);
            Receive<Terminated>(_ => Context.Watch(watched));
        }
    }

    /// <summary>Counts what it gets, and sends it back.</summary>
    private sealed class Listener : ReceiveActor
    {
        public Listener(Func<int> count) => ReceiveAny(message =>
        {
            count();
            Sender.Tell(message);
        });
    }
}
