using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Remote.Transport.DotNetty;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Links.Remoting;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Hands the certificates of <see cref="RemotingTls"/> to <see cref="RemotingTransport"/>.</summary>
internal sealed class RemotingTlsSetup(LinkTls handshakes, DotNettySslSetup forAkka) : Setup
{
    public LinkTls Handshakes => handshakes;

    /// <summary>The same certificates for Akka's transport. An application that replaces it wants its own.</summary>
    public DotNettySslSetup ForAkka => forAkka;

    /// <summary>Where a <see cref="SecondSchemeTransport"/> finds the sockets of its actor system.</summary>
    public ConditionalWeakTable<ActorSystem, SocketTransport> Transports { get; } = [];
}
