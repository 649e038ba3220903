using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Simulation.Founding;

/// <summary>A machine in a <see cref="FoundingWorld"/>.</summary>
internal sealed class FoundingNode(int number)
{
    public NodeName Name { get; } = new($"n{number}");

    public FoundingDisk Disk { get; set; } = new(default);

    public NodeRecord Record => new(Name, Disk.Incarnation, $"{Name}:1", "");

    /// <summary>Null while no process runs.</summary>
    public ClusterEntry? Entry { get; set; }

    /// <summary>The nodes to which the process has links, other than those that its cluster names.</summary>
    public List<FoundingNode> Contacts { get; } = [];

    public TimeSpan StartedAt { get; set; }

    public bool IsCutOff { get; set; }

    /// <summary>The cluster for which it serves; null if it does not.</summary>
    public ClusterId? Serves => Entry is { ExitReason: null } ? Disk.Bootstrap?.Cluster : null;

    public bool Reaches(FoundingNode other) => other is { Entry: not null } && other.IsCutOff == IsCutOff;
}

/// <summary>What a data directory has that decides which cluster its node belongs to.</summary>
internal sealed record FoundingDisk(DirectoryId Incarnation)
{
    public BootstrapRecord? Bootstrap { get; init; }

    public HistoryReport? History { get; init; }
}
