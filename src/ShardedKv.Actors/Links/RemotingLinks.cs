using Akka.Actor;

namespace ShardedKv.Actors.Links;

/// <summary>Carries the store's links inside Akka.Remote, for actor systems that have transport adapters.</summary>
/// <remarks>Tests use adapters to cut or slow down the network, as the multi-node test kit's conductor does. Akka.NET
/// offers no public way to hear those orders, so TCP connections of the store's own could not obey them. Here only the
/// bytes take another way. Handshakes, frames, back pressure, probes and relays are those of production.</remarks>
internal sealed class RemotingLinks(ExtendedActorSystem system) : ILinkTransport
{
    private const string Scheme = "remoting:";
    private const string DoorName = "sharded-kv-links";

    private readonly IActorRef _dialer = system.SystemActorOf(Props.Create(() => new Tunnels(null)));
    private IActorRef _door = ActorRefs.Nobody;

    public string? Address { get; private set; }

    public string AddressOf(string node) => Scheme + node;

    public void Listen(Action<LinkPipe> accept)
    {
        var own = system.Provider.DefaultAddress;
        _door = system.SystemActorOf(Props.Create(() => new Tunnels(accept)), DoorName);
        Address = AddressOf($"{own.Host}:{own.Port}");
    }

    public async Task<LinkPipe> ConnectAsync(string address, CancellationToken cancellation)
    {
        var path = $"{system.Provider.DefaultAddress.Protocol}://{system.Name}@{address.Replace(Scheme, "")}";
        if (!address.StartsWith(Scheme, StringComparison.Ordinal)
            || !ActorPath.TryParse($"{path}/system/{DoorName}", out var door))
        {
            throw new LinkException(
                $"Cannot connect to a node at '{address}'. This actor system has transport adapters, and so all nodes "
                + "need the same ones.");
        }

        var dial = new LinkTunnel.Dial(door, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _dialer.Tell(dial);
        try
        {
            return await dial.Opened.Task.WaitAsync(TcpLinks.ConnectTime, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is TimeoutException or OperationCanceledException)
        {
            if (!dial.Opened.TrySetCanceled(CancellationToken.None) && dial.Opened.Task.IsCompletedSuccessfully)
            {
                (await dial.Opened.Task.ConfigureAwait(false)).Dispose();
            }

            cancellation.ThrowIfCancellationRequested();
            throw new LinkException($"Cannot connect to a node at {path}: it does not answer.", failure);
        }
    }

    public ValueTask DisposeAsync()
    {
        _door.Tell(PoisonPill.Instance);
        _dialer.Tell(PoisonPill.Instance);
        return ValueTask.CompletedTask;
    }

    /// <summary>The parent of the connections that were dialed, or of those that were accepted.</summary>
    /// <param name="accept">Null if it accepts none.</param>
    private sealed class Tunnels(Action<LinkPipe>? accept) : UntypedActor
    {
        private const int CountMax = 1_024;

        protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

        protected override void OnReceive(object message)
        {
            if (Context.GetChildren().Count() < CountMax
                && (message is LinkTunnel.Dial || (accept is not null && LinkTunnel.IsOpening(message))))
            {
                Context.ActorOf(Props.Create(() => new LinkTunnel(accept))).Forward(message);
            }
        }
    }
}
