using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Hocon;
using ShardedKv.Actors;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Status;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Door;
using ShardedKv.Node.Server;
using ShardedKv.Node.Settings;
using ShardedKv.Node.Telemetry;

namespace ShardedKv.Node.Hosting;

/// <summary>A stand-alone node: actor system, store and HTTP listener, started and stopped in that order and back.</summary>
internal sealed class NodeHost
{
    /// <summary>Every node of a cluster has an actor system of this name; it is part of the remoting addresses.</summary>
    public const string SystemName = "sharded-kv";

    /// <summary>How long requests under way may take to finish once the node stops.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(3);

    /// <summary>How long it may take to transfer the leaderships, flush the data and release the locks.</summary>
    private static readonly TimeSpan ClosingTimeMax = TimeSpan.FromSeconds(15);

    private readonly ActorSystem _system;
    private readonly ShardedKvExtension _extension;
    private readonly ExtensionDoor _door;
    private readonly StoreListener _listener;
    private readonly NodeSecurity _security;
    private readonly OtlpExport? _telemetry;

    private NodeHost(
        ActorSystem system,
        ShardedKvExtension extension,
        ExtensionDoor door,
        StoreListener listener,
        NodeSecurity security,
        OtlpExport? telemetry)
    {
        _security = security;
        (_system, _extension, _door, _listener, _telemetry) = (system, extension, door, listener, telemetry);
        var shutdown = CoordinatedShutdown.Get(system);

        // Beside the leaderships, which others take over meanwhile.
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "sharded-kv-http-leave", () =>
        {
            _listener.Leave();
            return Task.FromResult(Akka.Done.Instance);
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "sharded-kv-http", StopListeningAsync);
    }

    /// <summary>Where clients reach this node; the port taken when the settings said 0.</summary>
    public Uri HttpAddress => _listener.Address;

    /// <summary>Ends when the node does, by <see cref="StopAsync"/> or by itself, with the reason in words. Call <see cref="StopAsync"/> then: what is
    /// left of the process serves nobody.</summary>
    /// <remarks>Also ends when the node has failed its liveness check for <c>sharded-kv.liveness.exit-after</c>.
    /// </remarks>
    public Task<string> Ended => field ??= _extension.EndedOrGaveUp;

    /// <summary>How long <see cref="StopAsync"/> may take at most, with the hand-over of the node's replicas.</summary>
    internal TimeSpan StopTimeMax => _extension.Settings.HandOverMax + ClosingTimeMax;

    /// <summary>Why <c>/healthz/live</c> fails; null if it passes.</summary>
    internal string? RestartReason => _door.RestartReason;

    /// <summary>Returns when the listener listens; the node may not be ready to serve yet (<c>/healthz/ready</c>).</summary>
    /// <exception cref="PortInUseException">The HTTP or the remoting port is taken.</exception>
    /// <exception cref="Storage.DataDirectoryException">The data directory cannot be used.</exception>
    /// <exception cref="NodeSettingsException">A setting of the actor system is wrong.</exception>
    /// <exception cref="Actors.Settings.SettingsException">A setting of the extension is wrong.</exception>
    public static async Task<NodeHost> StartAsync(NodeSettings settings, CancellationToken cancellation = default)
    {
        await CheckPortsAsync(settings, cancellation).ConfigureAwait(false);
        var system = CreateSystem(RemotingTls.SetupFor(settings.Akka).And(settings.Resolver));
        ExtensionDoor? door = null;
        NodeSecurity? security = null;
        var telemetry = OtlpExport.Start(settings.Name, system);
        try
        {
            foreach (var warning in settings.Warnings)
            {
                system.Log.Warning("{0}", warning);
            }

            var https = settings.Http.Tls is { } tls ? new HttpsHandshakes(tls, system.Log) : null;
            var extension = ShardedKvExtension.Get(system);
            extension.ReportExpiryOf(https?.Files);
            Persistence.Access.JobWatch.Of(system);
            foreach (var warning in HttpsCheck.Warnings(https, extension.Settings.HttpAddress))
            {
                system.Log.Warning("{0}", warning);
            }

            var loggers = new SystemLoggerFactory(system);
            extension.Inspector.HostDefaults = NodeSettingsReader.Standalone();
            door = new ExtensionDoor(extension);
            var budget = new NodeBudget(extension.Settings.Memory, extension.Meter, extension.Requests);
            security = new NodeSecurity(settings, system, extension, door);
            var http = settings.Http with { Budget = budget, Access = security.Access, Https = https };
            var listener = await StoreListener.StartAsync(http, door, loggers, cancellation).ConfigureAwait(false);
            system.Log.Info(
                "The memory budget is {0} MiB, and the node accepts up to {1} HTTP connections{2}",
                budget.Memory.Plan.Budget >> 20,
                listener.ConnectionsMax,
                listener.ConnectionsMax < http.ConnectionsMax
                    ? "; a higher limit needs more memory or file descriptors"
                    : "");
            return new NodeHost(system, extension, door, listener, security, telemetry);
        }
        catch
        {
            if (security is not null)
            {
                await security.DisposeAsync().ConfigureAwait(false);
            }

            door?.Dispose();
            await system.Terminate().ConfigureAwait(false);
            telemetry?.Dispose();
            throw;
        }
    }

    /// <summary>Stops by the phases of Akka's CoordinatedShutdown: it is not ready any more, and other nodes lead its groups; new connections are refused and requests under way finish; the store is flushed
    /// and closed; the system ends.</summary>
    public async Task StopAsync()
    {
        await CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance).ConfigureAwait(false);
        await _system.Terminate().ConfigureAwait(false);
        _telemetry?.Dispose();
    }

    /// <summary>Why <c>/healthz/ready</c> fails; null if it passes.</summary>
    internal async Task<string?> UnreadyReasonAsync() =>
        (await _door.HealthAsync().ConfigureAwait(false) as NodeHealth.NotServing)?.Reason;

    /// <summary>Reads the certificates of all ports again, and reopens the audit file. What cannot be used is logged,
    /// and the node goes on as before.</summary>
    internal void Reload()
    {
        _extension.RefreshCertificates();
        RemotingTls.Refresh(_system);
        _security.ReopenAuditFile();
        _system.Log.Info(
            "Reloaded any certificates and reopened any audit file, unless a warning above says otherwise. "
            + "Other settings need a restart.");
    }

    private async Task<Akka.Done> StopListeningAsync()
    {
        using (var drain = new CancellationTokenSource(DrainTime))
        {
            await _listener.StopAsync(drain.Token).ConfigureAwait(false);
        }

        await _listener.DisposeAsync().ConfigureAwait(false);
        await _security.DisposeAsync().ConfigureAwait(false);
        _door.Dispose();
        return Akka.Done.Instance;
    }

    /// <summary>The system is made from its settings alone, and from nothing that changes: what it refuses is one of them.</summary>
    private static ActorSystem CreateSystem(ActorSystemSetup setup)
    {
        try
        {
            return ActorSystem.Create(SystemName, setup);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new NodeSettingsException(
                $"The actor system cannot start. Check the settings under akka: {Reason(failure)}", failure);
        }
    }

    /// <summary>The innermost message, unless one before names the path of the value that cannot be read.</summary>
    private static string Reason(Exception failure)
    {
        for (var at = failure; at is not null; at = at.InnerException)
        {
            if (at is HoconValueException)
            {
                return at.Message;
            }
        }

        return failure.GetBaseException().Message;
    }

    /// <summary>Asked before the actor system starts, whose own complaint names a transport and not a port.</summary>
    private static async Task CheckPortsAsync(NodeSettings settings, CancellationToken cancellation)
    {
        PortProbe.Check("HTTP", settings.Http.EndPoint);
        IPAddress[] addresses;
        try
        {
            // An address is not looked up: for 0.0.0.0 that would fail.
            addresses = IPAddress.TryParse(settings.RemotingHost, out var address)
                ? [address]
                : await Dns.GetHostAddressesAsync(settings.RemotingHost, AddressFamily.InterNetwork, cancellation).ConfigureAwait(false);
        }
        catch (SocketException failure)
        {
            throw new NodeSettingsException(
                $"{ClassicTransport.HostPath}: '{settings.RemotingHost}' cannot be resolved: {failure.Message}. "
                + "Use an address of this machine that the other nodes can reach.",
                failure);
        }

        PortProbe.Check("remoting", new IPEndPoint(addresses.FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork, IPAddress.Loopback), settings.RemotingPort));
    }
}
