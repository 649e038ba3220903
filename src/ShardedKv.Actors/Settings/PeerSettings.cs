using ShardedKv.Actors.Peers;

namespace ShardedKv.Actors.Settings;

/// <summary>Bounds of one link between two nodes; settings section <c>sharded-kv.peer</c>.</summary>
internal sealed record PeerSettings
{
    /// <summary>Largest payload of one message through Akka.Remote, which drops what is over its frame size with a log line only.</summary>
    public int FragmentBytesMax { get; init; } = 64 * 1024;

    /// <summary>A flush is cut into batches of about this size.</summary>
    public int BatchBytes { get; init; } = 1024 * 1024;

    /// <summary>Largest batch that is taken; a larger one ends the connection.</summary>
    public int BatchBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>Bytes that may be on their way through Akka.Remote without credit from the peer. Heartbeats and votes do not wait for credit.</summary>
    public int WindowBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>Bytes of Raft messages that may wait for one peer, and as many of requests and replies; beyond, Raft
    /// messages are dropped and requests are answered Busy.</summary>
    public int QueueBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>The part of that window that bulk (the chunks of snapshots) may use: what is on its way stands before the next heartbeat.</summary>
    public int BulkWindowBytesMax { get; init; } = 2 * 1024 * 1024;

    /// <summary>Bytes of bulk that may wait; beyond it is dropped, and asked for again.</summary>
    public int BulkQueueBytesMax { get; init; } = 16 * 1024 * 1024;

    public TimeSpan HelloInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>As in <see cref="PeerSearch"/>.</summary>
    public TimeSpan SearchAfter => 2 * HelloInterval;

    /// <summary>A peer that has been silent for this long counts as lost until its next hello.</summary>
    public TimeSpan SilenceMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static PeerSettings Read(SettingsReader read) => new()
    {
        FragmentBytesMax = (int)read.Bytes("peer.fragment-bytes-max", 1_024, 1 << 30),
        BatchBytes = (int)read.Bytes("peer.batch-bytes", 1_024, 1 << 30),
        BatchBytesMax = (int)read.Bytes("peer.batch-bytes-max", 4 << 20, 1 << 30),
        WindowBytesMax = (int)read.Bytes("peer.window-bytes-max", 1_024, 1 << 30),
        QueueBytesMax = (int)read.Bytes("peer.queue-bytes-max", 4 << 20, 1 << 30),
        BulkWindowBytesMax = (int)read.Bytes("peer.bulk-window-bytes-max", 64 * 1_024, 1 << 30),
        BulkQueueBytesMax = (int)read.Bytes("peer.bulk-queue-bytes-max", 2 << 20, 1 << 30),
        HelloInterval = read.Duration("peer.hello-interval"),
        SilenceMax = read.Duration("peer.silence-max"),
    };
}
