using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Configuration;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

internal enum StoreStart
{
    None,
    Node,
    Client,
}

/// <summary>The settings of one journal. The package's reference.conf describes them.</summary>
internal sealed partial record JournalSettings(
    string Name,
    StoreStart Start,
    int Partitions,
    TimeSpan Timeout,
    TimeSpan StartTimeout,
    int InlineBytesMax,
    long PendingBytesMax,
    TimeSpan IndexInterval,
    TimeSpan IndexCleaningInterval)
{
    public const string DefaultPath = "akka.persistence.sharded-kv";

    /// <summary>The default of the setting, for code that has no actor system. Readers take rows of any size.</summary>
    public const int UsualInlineBytesMax = 256 << 10;

    private const int UsualRecoveriesMax = 50;

    public const string NameRule = "1 to 64 letters, digits, hyphens and underscores";

    /// <summary>Whether deleted events are kept after all projections have handled them. Null leaves it as stored.
    /// </summary>
    public bool? KeepsDeletedEvents { get; init; }

    /// <summary>Null leaves it as stored.</summary>
    public long? KeptBytesMax { get; init; }

    /// <summary>Akka's <c>max-concurrent-recoveries</c>, which <see cref="PartitionTurns"/> enforces.</summary>
    public int RecoveriesMax { get; init; } = UsualRecoveriesMax;

    /// <exception cref="ConfigurationException">A setting is unknown or invalid.</exception>
    public static JournalSettings Read(Config root, string path)
    {
        if (!root.HasPath(path))
        {
            throw new ConfigurationException($"A plugin's 'settings' names the section {path}, which does not exist.");
        }

        var known = ShardedKvPersistence.DefaultConfiguration().GetConfig(DefaultPath);
        var config = root.GetConfig(path).WithFallback(root.GetConfig(DefaultPath)).WithFallback(known);
        if (config.AsEnumerable().Select(setting => setting.Key).FirstOrDefault(key => !known.HasPath(key)) is { } unknown)
        {
            var names = string.Join(", ", known.AsEnumerable().Select(setting => setting.Key));
            throw new ConfigurationException($"{path}.{unknown} is not a setting. The settings are: {names}.");
        }

        return new JournalSettings(
            Checked("name", key => config.GetString(key), IsName, NameRule),
            Checked(
                "start",
                key => Enum.GetValues<StoreStart>()
                    .Single(start => $"{start}".Equals(config.GetString(key), StringComparison.OrdinalIgnoreCase)),
                _ => true,
                "none, node or client"),
            Checked(
                "partitions",
                key => int.Parse(config.GetString(key), CultureInfo.InvariantCulture),
                number => number is >= 1 and <= JournalKeys.PartitionsMax,
                $"a number from 1 to {JournalKeys.PartitionsMax}"),
            Time("timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1), "100ms to 1h"),
            Time(
                "start-timeout",
                TimeSpan.Zero,
                StartTimeoutMax(root, path, known),
                "0s to 5m, or to the journal plugin's recovery-event-timeout if that is longer"),
            (int)Size("inline-size-max", 32 << 10, 512 << 10, "32KiB to 512KiB"),
            Size("pending-size-max", 1 << 20, long.MaxValue, "at least 1MiB"),
            Time("index-interval", TimeSpan.Zero, TimeSpan.FromSeconds(5), "0s to 5s"),
            Time("index-cleaning-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(30), "100ms to 30d"))
        {
            RecoveriesMax = Math.Max(1, root.GetInt("akka.persistence.max-concurrent-recoveries", UsualRecoveriesMax)),
            KeepsDeletedEvents = IsSet("keep-deleted-events")
                ? Checked("keep-deleted-events", key => config.GetBoolean(key), _ => true, "on, off or empty")
                : null,
            KeptBytesMax = IsSet("kept-size-max")
                ? Size("kept-size-max", 1 << 10, long.MaxValue, "at least 1KiB")
                : null,
        };

        bool IsSet(string key) => !string.IsNullOrEmpty(config.GetString(key));

        TimeSpan Time(string key, TimeSpan least, TimeSpan most, string range) => Checked(
            key, _ => config.GetTimeSpan(key), time => time >= least && time <= most, $"a time of {range}");

        long Size(string key, long least, long most, string range) => Checked(
            key, _ => config.GetByteSize(key) ?? 0, size => size >= least && size <= most, $"a size of {range}");

        T Checked<T>(string key, Func<string, T> read, Func<T, bool> isValid, string expected)
        {
            try
            {
                return read(key) is { } value && isValid(value) ? value : throw new FormatException();
            }
            catch (Exception e) when (e is FormatException or OverflowException or InvalidOperationException
                or ArgumentException or NotSupportedException)
            {
                throw new ConfigurationException($"{path}.{key} must be {expected}, but is '{config.GetString(key)}'.");
            }
        }
    }

    public static bool IsName(string name) => NamePattern().IsMatch(name);

    /// <summary>Akka would fail a recovery before a longer wait is over. The default is always accepted, because
    /// applications may have lowered Akka's timeout.</summary>
    private static TimeSpan StartTimeoutMax(Config root, string path, Config known)
    {
        const string Setting = "recovery-event-timeout";
        var own = $"akka.persistence.journal.{path.Split('.')[^1]}.{Setting}";
        var recovery = root.WithFallback(ShardedKvPersistence.DefaultConfiguration())
            .GetTimeSpan(root.HasPath(own) ? own : $"{ShardedKvPersistence.JournalPluginId}.{Setting}");
        var usual = known.GetTimeSpan("start-timeout");
        return recovery > usual ? recovery : usual;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_-]{1,64}\z")]
    private static partial Regex NamePattern();
}
