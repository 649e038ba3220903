using Akka.Configuration;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Actors.Settings;

/// <summary>What settings have to be to each other, each of them being right by itself.</summary>
internal static class SettingsRules
{
    /// <exception cref="SettingsException">A value does not fit with another; names the full path.</exception>
    public static void Check(ShardedKvSettings settings, Config config, SettingsReader read, bool mayNameNoNode)
    {
        if (settings.BootstrapNodes.IsEmpty && settings.Dns is null && !mayNameNoNode)
        {
            throw new SettingsException(
                read.Path("bootstrap.nodes"),
                $"is empty; list each bootstrap node as \"name@host:port\", or set {DnsBootstrap.NamePath}");
        }

        if (!settings.BootstrapNodes.IsEmpty && settings.Dns is not null && !mayNameNoNode)
        {
            throw new SettingsException(
                DnsBootstrap.NamePath, $"cannot be combined with {read.Path("bootstrap.nodes")}; remove one of them");
        }

        if (settings.BootstrapNodes.Select(n => n.Name).Distinct().Count() != settings.BootstrapNodes.Length)
        {
            throw new SettingsException(read.Path("bootstrap.nodes"), "names a node twice");
        }

        if (settings.IsReadOnly && !mayNameNoNode && settings.BootstrapNodes.Any(node => node.Name == settings.Node))
        {
            throw new SettingsException(
                read.Path("bootstrap.nodes"),
                $"names this node, {settings.Node}, but a node with {read.Path("node.read-only")} = on cannot found a "
                + "cluster; list only the voting nodes of the cluster that it is to join");
        }

        if (settings.RefusesWrites && !settings.IsReadOnly)
        {
            throw new SettingsException(
                read.Path("node.refuse-writes"), $"is only for a node that has {read.Path("node.read-only")} = on");
        }

        if (settings.PreferredLeaderZone.Length > 0 && !settings.SpreadLeaders)
        {
            throw new SettingsException(
                read.Path("preferred-leader-zone"),
                $"cannot be combined with {read.Path("spread-leaders")} = off, which keeps leaders where they were "
                + "elected; remove one of them");
        }

        if (settings.ReplaceAfter < settings.Peer.SilenceMax)
        {
            throw new SettingsException(
                read.Path("replace-after"),
                $"({settings.ReplaceAfter}) must not be below peer.silence-max ({settings.Peer.SilenceMax}), "
                + "the time after which a node counts as unreachable");
        }

        if (settings.Raft.ElectionTicksMin <= settings.Raft.HeartbeatTicks || settings.Raft.ElectionTicksMax < settings.Raft.ElectionTicksMin)
        {
            throw new SettingsException(
                read.Path("raft.election-ticks-min"), "must be above raft.heartbeat-ticks and not above raft.election-ticks-max");
        }

        // What does not fit is dropped and asked for again, every time.
        if ((long)settings.Snapshot.WindowChunks * (settings.Snapshot.ChunkBytes + 1_024) > settings.Peer.BulkQueueBytesMax)
        {
            throw new SettingsException(
                read.Path("replica.snapshot.window-chunks"),
                $"({settings.Snapshot.WindowChunks} chunks of {settings.Snapshot.ChunkBytes} bytes) must fit into peer.bulk-queue-bytes-max ({settings.Peer.BulkQueueBytesMax})");
        }

        // Genuine Akka.Remote drops a payload over its frame size with a log line only.
        const string frame = ClassicTransport.FrameSizePath;
        if ((settings.BootstrapNodes.Length > 1 || settings.Dns is not null)
            && config.HasPath(frame) && config.GetByteSize(frame) is { } size
            && size < settings.Peer.FragmentBytesMax + 4_096)
        {
            throw new SettingsException(
                read.Path("peer.fragment-bytes-max"), $"({settings.Peer.FragmentBytesMax}) does not fit into {frame} ({size}) with 4 KiB to spare");
        }
    }
}
