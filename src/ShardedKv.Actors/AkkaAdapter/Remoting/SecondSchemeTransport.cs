using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using ShardedKv.Actors.Certificates;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Gives an actor system its second address while its port takes connections with and without TLS.</summary>
/// <remarks>
/// Akka.Remote's addresses begin with <c>akka.tcp</c> or <c>akka.ssl.tcp</c>, and it drops messages for an address
/// that none of its transports has. A transport has only one scheme, so this one stands for the other scheme of the
/// same <see cref="SocketTransport"/>. That way the peers need not know of the switch, and can be older programs.
/// </remarks>
internal sealed class SecondSchemeTransport : Transport
{
    private const string EnabledTransports = ClassicTransport.EnabledPath;
    private const string Section = "akka.remote.sharded-kv-second-scheme";

    private readonly SocketTransport _sockets;

    /// <summary>Called by Akka.Remote, after it has created the first transport.</summary>
    public SecondSchemeTransport(ActorSystem system, Config config)
    {
        (System, Config) = (system, config);
        _sockets = system.Settings.Setup.Get<RemotingTlsSetup>().Value.Transports.TryGetValue(system, out var sockets)
            ? sockets
            : throw new ConfigurationException(
                $"{TlsSettings.Section}.mode must be require, because Akka.Remote is set up with a transport, "
                + "certificates or a framing of its own.");
    }

    public override string SchemeIdentifier => _sockets.SecondScheme;

    public override long MaximumPayloadBytes => _sockets.MaximumPayloadBytes;

    /// <summary>Adds this transport behind the others, so that the default address stays theirs.</summary>
    /// <param name="first">The section of the transport that Akka.Remote enables by default.</param>
    public static Config EnabledIn(Config config, string first)
    {
        var others = config.HasPath(EnabledTransports) ? config.GetStringList(EnabledTransports) : [first];
        return ConfigurationFactory.ParseString($$"""
            {{EnabledTransports}} = ["{{string.Join("\", \"", others.Union([Section]))}}"]
            {{Section}} {
              transport-class = "{{typeof(SecondSchemeTransport).FullName}}, ShardedKv.Actors"
              applied-adapters = []
            }
            """).WithFallback(config);
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() =>
        _sockets.ListenAsync(SchemeIdentifier);

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        _sockets.AssociateAsync(remoteAddress, SchemeIdentifier);

    public override Task<bool> Shutdown() => _sockets.Shutdown();
}
