using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Akka.Remote.Transport.DotNetty;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;

namespace ShardedKv.Actors.Links.Remoting;

/// <summary>
/// The <c>transport-class</c> of stand-alone nodes and of <see cref="RemotingTls"/>. It is a
/// <see cref="SocketTransport"/>, unless the application gave Akka.Remote certificates or a framing of its own, which
/// only Akka's transport can apply.
/// </summary>
/// <remarks>Settings files name this class, so its namespace and name must stay as they are.</remarks>
internal sealed class RemotingTransport : Transport
{
    public const string ClassName = "ShardedKv.Actors.Links.Remoting.RemotingTransport, ShardedKv.Actors";

    public const string AkkaClassName = "Akka.Remote.Transport.DotNetty.TcpTransport,Akka.Remote";

    /// <summary>Called by Akka.Remote.</summary>
    public RemotingTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        var setups = system.Settings.Setup;
        var tls = setups.Get<RemotingTlsSetup>().GetOrElse(null!);
        var isSecure = config.GetBoolean("enable-ssl") || tls?.Handshakes.Mode == TlsMode.Accept;
        var hasOwnTls = isSecure && (tls is null || setups.Get<DotNettySslSetup>().GetOrElse(null!) != tls.ForAkka);
        Inner = hasOwnTls || config.GetBoolean("enable-backwards-compatibility")
            ? (Transport)Activator.CreateInstance(Type.GetType(AkkaClassName, throwOnError: true)!, system, config)!
            : new SocketTransport(system, config, isSecure ? tls!.Handshakes : null);
        if (isSecure && Inner is SocketTransport sockets)
        {
            tls!.Transports.TryAdd(system, sockets);
        }
    }

    public Transport Inner { get; }

    public override string SchemeIdentifier => Inner.SchemeIdentifier;

    public override long MaximumPayloadBytes => Inner.MaximumPayloadBytes;

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => Inner.Listen();

    public override bool IsResponsibleFor(Address remote) => Inner.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => Inner.Associate(remoteAddress);

    public override Task<bool> Shutdown() => Inner.Shutdown();
}
