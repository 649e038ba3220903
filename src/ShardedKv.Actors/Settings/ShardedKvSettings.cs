using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Backups;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Memory;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Settings;

/// <summary>The section <c>sharded-kv</c>, checked. See reference.conf for every key, its unit and its reason.</summary>
internal sealed record ShardedKvSettings
{
    private const string Root = "sharded-kv";

    public required NodeName Node { get; init; }

    public required string DataDirectory { get; init; }

    public required string HttpAddress { get; init; }

    /// <summary>Empty: the node is a zone by itself.</summary>
    public required string Zone { get; init; }

    /// <summary>The host and its disk do not come back after a stop.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>The node keeps a copy of every group, and never votes or leads.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>A read-only node refuses writes instead of passing them on.</summary>
    public bool RefusesWrites { get; init; }

    /// <summary>How long after the start of its shutdown the node stays for the sake of its replicas.</summary>
    public TimeSpan HandOverMax { get; init; }

    public required ImmutableArray<BootstrapNode> BootstrapNodes { get; init; }

    /// <summary>How long the only bootstrap node listens for an existing cluster before it founds one.</summary>
    public TimeSpan ListenFor { get; init; }

    /// <summary>Null if the nodes do not find each other by a DNS name.</summary>
    public DnsBootstrap? Dns { get; init; }

    public required int Shards { get; init; }

    public required int Groups { get; init; }

    /// <summary>Groups are formed for nodes that come.</summary>
    public required bool GroupsAuto { get; init; }

    public required int ReplicationFactor { get; init; }

    /// <inheritdoc cref="Engine.Controller.PlannerSettings.SecondNodeVotes"/>
    internal bool SecondNodeVotes { get; init; }

    /// <summary>Null: replicas of nodes that are away are not replaced.</summary>
    public required TimeSpan? ReplaceAfter { get; init; }

    internal LevelPolicy LevelPolicy { get; init; } = LevelPolicy.Default;

    public required bool SpreadLeaders { get; init; }

    /// <summary>Empty if no zone is preferred.</summary>
    public string PreferredLeaderZone { get; init; } = "";

    /// <summary>Null if balancing is off.</summary>
    internal BalanceSettings? Balance { get; init; }

    public required StoreLimits Limits { get; init; }

    public required JournalKind Journal { get; init; }

    /// <summary>The plugin of the replicas' journal; empty for the application's.</summary>
    public string JournalPluginId => Journal.PluginId;

    /// <summary>Shared by all parts of the node.</summary>
    public required NodeMemory Memory { get; init; }

    public required RegionSettings Region { get; init; }

    /// <summary>Null if failover is off.</summary>
    internal FailoverSettings? Failover { get; init; }

    public required PeerSettings Peer { get; init; }

    public required LinkSettings Links { get; init; }

    /// <summary>With a replica number of 0, which each replica replaces by its own.</summary>
    public required ReplicaOptions Raft { get; init; }

    public required TimeSpan TickInterval { get; init; }

    /// <summary>Idle groups sleep only in a cluster with at least so many groups.</summary>
    internal int SleepsFromGroups { get; init; }

    public required OrderedStoreOptions Store { get; init; }

    public required EngineSettings Engine { get; init; }

    /// <summary>Null: stores are not scrubbed.</summary>
    public required ScrubSettings? Scrub { get; init; }

    public required CompactionOptions Compaction { get; init; }

    public required SnapshotSettings Snapshot { get; init; }

    public required HandOffOptions HandOff { get; init; }

    /// <summary>A move that was announced comes into force after it, however far the shard is copied ahead.</summary>
    public required TimeSpan PlanTimeLimit { get; init; }

    /// <summary>How long a leader holds writes back for a backup's cut, at most. Null for auto.</summary>
    public required TimeSpan? WriteHoldMax { get; init; }

    /// <summary>Null if no backups are scheduled. A client has none.</summary>
    public BackupSettings? Backup { get; init; }

    public StartRestoreSettings StartRestore { get; init; } = new();

    /// <summary>Bytes; 0: the disk's room is not looked at.</summary>
    public required long DiskFreeBytesMin { get; init; }

    /// <summary>The share of the disk that does not count as free.</summary>
    internal int DiskFreePercentMin { get; init; }

    public required TimeSpan DiskInterval { get; init; }

    public required LivenessSettings Liveness { get; init; }

    /// <summary>reference.conf: the defaults of every key.</summary>
    public static Config Defaults { get; } = ReadDefaults();

    /// <param name="running">The actor system's address, if it is running.</param>
    /// <param name="discovers">The host finds the other nodes, so <c>bootstrap.nodes</c> has no meaning.</param>
    /// <exception cref="SettingsException">A value is missing or out of range; names the full path.</exception>
    public static ShardedKvSettings From(Config system, Address? running = null, bool discovers = false) =>
        Read(system, mayNameNoNode: discovers, running) with
        {
            Backup = BackupSettings.Read(new SettingsReader(system.WithFallback(ReadDefaults()), Root)),
            StartRestore = StartRestoreSettings.Read(new SettingsReader(system.WithFallback(ReadDefaults()), Root)),
        };

    private static ShardedKvSettings Read(Config system, bool mayNameNoNode, Address? running = null)
    {
        // A copy: settings that are checked without an actor system may end with the defaults, which Akka takes for a circle.
        var config = system.WithFallback(ReadDefaults());
        var read = new SettingsReader(config, Root);
        var nodes = read.List("bootstrap.nodes").Select(n => BootstrapNode.Parse(read.Path("bootstrap.nodes"), n)).ToImmutableArray();
        var memory = new NodeMemory(MemoryPlan.Read(read, NodeMemory.Available));
        var settings = new ShardedKvSettings
        {
            Node = SettingsReader.Name(read.Path("node.name"), read.Text("node.name")),
            DataDirectory = RequiredPath(read, "node.data-directory"),
            HttpAddress = read.Text("node.http-address"),
            Zone = SettingsReader.Zone(read.Path("node.zone"), read.Text("node.zone")),
            IsTemporary = read.Switch("node.temporary"),
            IsReadOnly = read.Switch("node.read-only"),
            RefusesWrites = read.Switch("node.refuse-writes"),
            HandOverMax = read.Duration("node.hand-over-max"),
            BootstrapNodes = nodes,
            ListenFor = read.Duration("bootstrap.listen-for"),
            Dns = DnsBootstrap.Read(read),
            Shards = read.Int("shards", 1, ConfigurationRules.ShardsMax),
            Groups = read.Text("groups") == "auto" ? Math.Max(1, nodes.Length) : read.Int("groups", 1, 4_096),
            GroupsAuto = read.Text("groups") == "auto",
            ReplicationFactor = read.Int("replication-factor", 1, 9),
            SecondNodeVotes = read.Switch("second-node-votes"),
            ReplaceAfter = read.Text("replace-after") == "off" ? null : read.Duration("replace-after"),
            LevelPolicy = read.OneOf("raise-level-after", "auto, off, or a duration such as 36h", text => text switch
            {
                "auto" => LevelPolicy.Default,
                "off" => new LevelPolicy(Delay: null),

                // HOCON takes a bare number for milliseconds, which would make the upgrade final at once.
                [.., var unit] when char.IsAsciiLetter(unit) => new LevelPolicy(read.Duration("raise-level-after")),
                _ => throw new SettingsException(read.Path("raise-level-after"), "has no unit"),
            }),
            SpreadLeaders = read.Switch("spread-leaders"),
            PreferredLeaderZone =
                SettingsReader.Zone(read.Path("preferred-leader-zone"), read.Text("preferred-leader-zone")),
            Balance = PartOptions.Balance(read),
            Limits = PartOptions.Limits(read),
            Journal = JournalKind.Read(config, read),
            Memory = memory,
            Region = RegionSettings.Read(read) with { Memory = memory },
            Failover = FailoverSettings.Read(read),
            Peer = PeerSettings.Read(read),
            Links = LinkSettings.Read(config, running),
            Raft = PartOptions.Raft(read),
            TickInterval = read.Duration("raft.tick"),
            SleepsFromGroups = read.Text("raft.sleep-after") == "auto" ? SleepRules.AutoGroupsMin : 0,
            HandOff = PartOptions.HandOff(read),
            PlanTimeLimit = read.Duration("hand-off.ahead-time-max"),
            WriteHoldMax = read.DurationOrAuto("backup.write-hold-max"),
            DiskFreeBytesMin = read.Bytes("disk.free-bytes-min", 0, 1L << 50),
            DiskFreePercentMin = read.Text("disk.free-percent-min") == "auto"
                ? FreePercentFor(read.Switch("node.temporary"), Environment.GetEnvironmentVariable)
                : read.Int("disk.free-percent-min", 0, 90),
            DiskInterval = read.Duration("disk.interval"),
            Liveness = LivenessSettings.Read(read),
            Store = PartOptions.Store(read, memory.Plan),
            Engine = EngineSettings.Read(read),
            Scrub = ScrubSettings.Read(read),
            Compaction = PartOptions.Compaction(read),
            Snapshot = SnapshotSettings.Read(read),
        };
        SettingsRules.Check(settings, config, read, mayNameNoNode);
        return settings;
    }

    /// <summary>Of a client, which has no data directory.</summary>
    /// <param name="nodes">In place of <c>bootstrap.nodes</c>; null: those.</param>
    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static ShardedKvSettings OfClient(Config system, NodeName name, IEnumerable<string>? nodes)
    {
        var named = nodes is null ? system : ConfigurationFactory.ParseString($"{Root}.bootstrap.nodes = {JsonSerializer.Serialize(nodes)}").WithFallback(system);
        return Read(named.WithText($"{Root}.node.name", name.Value).WithText($"{Root}.node.data-directory", "none"), mayNameNoNode: nodes is not null);
    }

    /// <summary>As if the settings named these nodes.</summary>
    /// <exception cref="SettingsException">One of them has no usable name or address.</exception>
    public ShardedKvSettings With(ImmutableArray<FirstNode> first) => this with
    {
        BootstrapNodes = [.. first.Select(node => BootstrapNode.Parse(
            "a discovered node", $"{node.Name}@{node.Address}"))],
        Groups = GroupsAuto ? first.Length : Groups,
    };

    private static Config ReadDefaults()
    {
        using var stream = typeof(ShardedKvSettings).Assembly.GetManifestResourceStream("ShardedKv.Actors.reference.conf")!;
        using var reader = new StreamReader(stream);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }

    /// <summary>Only a temporary disk is deleted by an eviction. A kubelet sets the variable in every container.
    /// </summary>
    internal static int FreePercentFor(bool isTemporary, Func<string, string?> environment) =>
        isTemporary && environment("KUBERNETES_SERVICE_HOST") is not null ? 17 : 0;

    private static string RequiredPath(SettingsReader read, string key) =>
        read.FilePath(key) is { Length: > 0 } text ? text : throw new SettingsException(read.Path(key), "must be set");
}
