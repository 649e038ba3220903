using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Simulation.Histories;

/// <summary>What really happened to one history in a <see cref="HistoryWorld"/>. The nodes do not see this.</summary>
/// <param name="parent">The history that a recovery has replaced with this one; null if it was founded.</param>
internal sealed class TrueHistory(MetaState state, long foundedAt, bool isRestored, TrueHistory? parent)
{
    public MetaState State { get; set; } = state;

    public long FoundedAt => foundedAt;

    public bool IsRestored => isRestored;

    public TrueHistory? Parent => parent;

    /// <summary>The history whose disks were copied to begin this one; otherwise this one itself.</summary>
    public TrueHistory Original { get => field ?? this; private init; }

    /// <summary>What an operator has last told it: true to go on, and false to stop. Null if nothing.</summary>
    public bool? IsKept { get; set; }

    /// <summary>An operator has once told it to stop, which a node may hear of late.</summary>
    public bool WasToldToStop { get; set; }

    /// <summary>While it was under an hour old, it has met an older cluster that had a majority.</summary>
    public bool MayYield { get; set; }

    /// <summary>A recovery cannot know whether it runs on copied disks, so it replaces the original as well.</summary>
    public bool HasReplaced(TrueHistory other) =>
        parent?.Original == other.Original || parent?.HasReplaced(other) == true;

    public TrueHistory Copy(MetaState copied) => new(copied, foundedAt, isRestored, parent)
    {
        Original = Original,
        IsKept = IsKept,
        WasToldToStop = WasToldToStop,
        MayYield = MayYield,
    };
}

/// <summary>A machine in a <see cref="HistoryWorld"/>, with one data directory.</summary>
internal sealed class HistoryNode(NodeRecord record, BootstrapRecord bootstrap, TrueHistory history)
{
    public NodeRecord Record => record;

    public BootstrapRecord Bootstrap => bootstrap;

    /// <summary>The history whose state it has saved, and so the one whose writes it holds.</summary>
    public TrueHistory History { get; set; } = history;

    public MetaState SavedState { get; set; } = history.State;

    public byte[] SavedReport { get; set; } = [];

    /// <summary>Null while no process runs.</summary>
    public ClusterEntry? Entry { get; set; }

    public bool Serves => Entry is { ExitReason: null };

    public KnownHistories Known => Entry!.Histories;

    public override string ToString() => $"{record.Name} of {Engine.Histories.History.Of(History.State).Name()}";
}
