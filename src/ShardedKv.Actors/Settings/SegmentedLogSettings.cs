using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Journals;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Settings;

/// <summary>The section of a <see cref="SegmentedLogJournal"/>, checked.</summary>
/// <param name="Serializer">For types without a binding; null for Akka's default.</param>
internal sealed record SegmentedLogSettings(string Directory, SegmentedLogOptions Options, string? Serializer)
{
    /// <summary>The section that has the defaults, in reference.conf.</summary>
    public const string Section = "sharded-kv.journal.segmented-log";

    /// <param name="config">The section's contents.</param>
    /// <param name="path">The section's full path.</param>
    /// <exception cref="SettingsException">A value is missing or out of range; names the full path.</exception>
    public static SegmentedLogSettings Read(ActorSystem system, Config config, string path)
    {
        // A section of another name, of an application's own, has the same defaults.
        var read = new SettingsReader(
            config.WithFallback(ShardedKvSettings.Defaults.GetConfig(Section)), path, isSectionOnly: true);
        var (setting, text) = (read.Path("directory"), config.GetString("directory", "").Trim());

        // A node without a host needs no search, because it notices a missing log. An application's own journal can
        // start before the host has told its content root.
        var places = path == Section ? DecidedSettings.PlacesOf(system) : DataPlaces.Of(system);
        var directory = places?.Find(setting, text, SegmentedLog.Exists) ?? PathSettings.Expand(setting, text);
        if (directory.Length == 0)
        {
            throw new SettingsException(setting, "must be set to a directory that only this journal uses");
        }

        return new SegmentedLogSettings(directory, ReadOptions(read), read.Text("serializer") is { Length: > 0 } name ? name : null);
    }

    /// <exception cref="SettingsException">A value is missing or out of range; names the full path.</exception>
    public static SegmentedLogOptions ReadOptions(SettingsReader read)
    {
        var segmentBytes = read.Bytes("segment-bytes", 64 * 1024, SegmentedLogOptions.SegmentBytesMax);
        return new SegmentedLogOptions
        {
            SegmentBytes = segmentBytes,
            WriteBytesMax = (int)read.Bytes("write-bytes-max", 1024, SegmentedLogOptions.WriteBytesLimit(segmentBytes)),
            BatchBytesMax = (int)read.Bytes("batch-bytes-max", 4 * 1024, 256 * 1024 * 1024),
            QueueMax = read.Int("queue-max", 1, 10_000_000),
            QueueBytesMax = read.Bytes("queue-bytes-max", 1024 * 1024, 1L << 36),
            ReadersMax = read.Int("readers-max", 1, 1_000),
            CopyBytesMax = (int)read.Bytes("copy-bytes-max", 4 * 1024, 256 * 1024 * 1024),
        };
    }
}
