using System.Net;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Security;
using ShardedKv.Node.Settings;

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
        var audit = new AuditLog(_file is null ? line => log.Info("audit {0}", line) : _file.Write, TimeProvider.System);
        Access = new ClusterAccessControl(node, store, security, audit, Warn);

        var links = node.Settings.Links;
        var exposure = new Exposure(
            IsHttpExposed: !IPAddress.IsLoopback(settings.Http.EndPoint.Address),
            HasOnlyTls: false,
            HasOpenLinks: links.Tls is null
                && !(Exposure.IsLoopback(links.Host) && Exposure.IsLoopback(settings.RemotingHost)));
        node.Access.Known.WarnWith(() => exposure.Warning(Access.Identities.Current.IsLoginRequired));
        _ = LogWarningsAsync(node, Warn);

        void Warn(string text) => log.Warning("{0}", text);
    }

    public ClusterAccessControl Access { get; }

    public async ValueTask DisposeAsync()
    {
        Access.Dispose();
        await (_file?.DisposeAsync() ?? default).ConfigureAwait(false);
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
                $"{SecuritySettings.Section}.audit-file: cannot be written: {failure.Message}", failure);
        }
    }

    /// <summary>Warns when the node has found its cluster, and again whenever the warning changes.</summary>
    private static async Task LogWarningsAsync(ShardedKvExtension node, Action<string> warn)
    {
        string? logged = null;
        while (!node.Ended.IsCompleted)
        {
            var next = node.Access.Known.Next;
            var warning = node.Access.Current is null ? null : node.Access.Known.Warning;
            if (warning is not null && warning != logged)
            {
                warn(warning);
            }

            logged = warning;
            await Task.WhenAny(next, node.Ended).ConfigureAwait(false);
        }
    }
}
