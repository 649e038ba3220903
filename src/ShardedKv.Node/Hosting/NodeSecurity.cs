using System.Net;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors;
using ShardedKv.Actors.Security;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Audit;
using ShardedKv.Node.Settings;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Hosting;

/// <summary>Sets up a stand-alone node's access control, its audit log, and its warnings about open ports.</summary>
internal sealed class NodeSecurity : IAsyncDisposable
{
    private readonly AuditFile? _file;

    /// <exception cref="NodeSettingsException">The audit file cannot be opened.</exception>
    public NodeSecurity(NodeSettings settings, ActorSystem system, ShardedKvExtension node, IKvStore store)
    {
        var security = SecuritySettings.Read(settings.Akka);
        var log = Logging.GetLogger(system, "security");
        _file = security.AuditFile is { } path ? Open(path, Warn) : null;
        var audit = new AuditLog(
            _file is null ? line => log.Info("audit {0}", line) : _file.Write, TimeProvider.System);
        Access = new ClusterAccessControl(node, store, security, audit, Warn);

        if (!IPAddress.IsLoopback(settings.Http.EndPoint.Address))
        {
            var requiresTls = settings.Http.Tls is { AllowsPlaintext: false };
            node.Ports.WatchHttp(() => PortWarnings.OfHttp(requiresTls, Access.Identities.Current.IsLoginRequired));
        }

        void Warn(string text) => log.Warning("{0}", text);
    }

    public ClusterAccessControl Access { get; }

    public void ReopenAuditFile() => _file?.Reopen();

    public async ValueTask DisposeAsync()
    {
        Access.Dispose();
        if (_file is not null)
        {
            await _file.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static AuditFile Open(string path, Action<string> warn)
    {
        try
        {
            return new AuditFile(path, warn);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeSettingsException(
                $"{SecuritySettings.Section}.audit-file: cannot be written: {FileFailures.ReasonOf(failure)}", failure);
        }
    }
}
