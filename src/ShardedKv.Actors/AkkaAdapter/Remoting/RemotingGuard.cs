using System.Collections;
using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using DotNetty.Transport.Channels;
using ShardedKv.Actors.Links.Remoting;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>
/// Keeps peers from stopping an application that runs Akka's own transport: neither a failed TLS handshake nor a flood
/// of connections can do so afterwards. <see cref="SocketTransport"/> needs no guard.
/// </summary>
/// <remarks>
/// The store starts in a running actor system, whose transport cannot be replaced any more, and Akka.NET has no setting
/// for either. So this reaches the transport through members that are not public. After a failed handshake the
/// transport shuts down the actor system that it refers to; it is given a stand-in that only passes log lines on.
/// </remarks>
internal static class RemotingGuard
{
    private const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Config StandInSettings = ConfigurationFactory.ParseString("""
        akka {
          loggers = []
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.tick-duration = 500ms
          coordinated-shutdown {
            terminate-actor-system = off
            run-by-actor-system-terminate = off
            run-by-clr-shutdown-hook = off
          }
        }
        """);

    /// <summary>Call before the store sends anything through Akka.Remote. Calling it again is harmless.</summary>
    public static void Install(ExtendedActorSystem system)
    {
        if (system.Provider is not IRemoteActorRefProvider provider)
        {
            return;
        }

        var log = Logging.GetLogger(system, typeof(RemotingGuard));
        try
        {
            foreach (var transport in AkkaTransportsOf(provider.Transport))
            {
                if (transport.System == system && transport.Config.GetBoolean("enable-ssl"))
                {
                    typeof(Transport).GetProperty(nameof(Transport.System))!.SetValue(transport, StandInFor(system));
                }

                AcceptLimit.AddTo((IChannel)Member(transport, "ServerChannel"), log);
            }
        }
        catch (Exception changed) when (changed is MissingMemberException or InvalidCastException or ArgumentException)
        {
            log.Warning(
                "With this version of Akka.Remote, a failed TLS handshake or a flood of connections may stop the actor "
                + "system ({0}). Create the actor system with RemotingTls.SetupFor.",
                changed.Message);
        }
    }

    private static IEnumerable<Transport> AkkaTransportsOf(RemoteTransport remoting)
    {
        var pairs = ((IDictionary)Member(remoting, "_transportMapping")).Values.Cast<IEnumerable<object>>();
        return pairs.SelectMany(ofOneScheme => ofOneScheme)
            .Select(pair => Innermost((Transport)Member(pair, "ProtocolTransport")))
            .Where(transport => transport.GetType() == Type.GetType(RemotingTransport.AkkaClassName));
    }

    private static Transport Innermost(Transport transport) => transport switch
    {
        AbstractTransportAdapter adapter => Innermost((Transport)Member(adapter, "WrappedTransport")),
        RemotingTransport ours => ours.Inner,
        _ => transport,
    };

    private static object Member(object owner, string name) =>
        owner.GetType().GetField(name, AnyMember)?.GetValue(owner)
        ?? owner.GetType().GetProperty(name, AnyMember)?.GetValue(owner)
        ?? throw new MissingMemberException(owner.GetType().Name, name);

    private static ActorSystem StandInFor(ExtendedActorSystem system)
    {
        var standIn = ActorSystem.Create(system.Name, StandInSettings);
        system.RegisterOnTermination(() => standIn.Terminate());

        // A shutdown runs only once, so the transport's later calls do nothing and log nothing.
        _ = CoordinatedShutdown.Get(standIn).Run(CoordinatedShutdown.UnknownReason.Instance);
        var relay = standIn.ActorOf(Props.Create(() => new LogRelay(system.EventStream)));
        standIn.EventStream.Subscribe(relay, typeof(LogEvent));
        return standIn;
    }

    private sealed class LogRelay(EventStream application) : UntypedActor
    {
        protected override void OnReceive(object message) => application.Publish(message);
    }
}
