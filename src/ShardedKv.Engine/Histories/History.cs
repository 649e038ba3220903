using System.Collections.Immutable;
using System.Text;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Histories;

/// <summary>The relation of one history to another.</summary>
internal enum HistoryRelation
{
    Same,

    /// <summary>This history has replaced the other, through one or more recoveries.</summary>
    Successor,

    /// <summary>The other history has replaced this one, through one or more recoveries.</summary>
    Predecessor,

    /// <summary>The two come from separate recoveries of one cluster, so neither has replaced the other.</summary>
    Sibling,

    /// <summary>This history was restored from a backup of the other.</summary>
    Copy,

    /// <summary>The other history was restored from a backup of this one.</summary>
    Source,

    Unrelated,
}

/// <summary>Identifies one line of a cluster's writes, much like a timeline in PostgreSQL. Creating a cluster begins a
/// history, and so does each recovery from a lost majority.</summary>
/// <remarks>A history is derived from data that every release records in the meta group and in restore points. Clusters
/// and backups of earlier releases therefore have one too, and nothing here depends on a feature level.</remarks>
internal sealed record History(Guid Cluster)
{
    /// <summary>The placeholder for a recovery whose number was not recorded. It matches every number.</summary>
    public const long UnknownRecovery = RecoveryRecord.UnknownNumber;

    private const int IdDigitsShown = 8;

    /// <summary>The numbers of the recoveries that have led to this history, the oldest first.</summary>
    public ImmutableArray<long> Recoveries { get; init; } = [];

    /// <summary>True if the cluster began with a restore. A restore into a cluster that has data does not
    /// count.</summary>
    public bool IsRestored { get; init; }

    /// <summary>The clusters that it was restored from, directly or through others, as far as they are known.</summary>
    public ImmutableArray<Guid> Sources { get; init; } = [];

    /// <summary>Returns the name that operators read and type: the start of the cluster's ID, and the number of the
    /// newest recovery.</summary>
    public string Name() =>
        Cluster.ToString("n")[..IdDigitsShown] + (Recoveries is [.., var newest] ? $"-{newest:x}" : "");

    public static History Of(MetaState state) => new(state.Cluster.Value)
    {
        Recoveries = state.Recovery?.Lineage ?? [],
        IsRestored = state.Origin.Point.Length > 0,
        Sources = SourcesOf(state.Origin.Ancestors.Span),
    };

    /// <summary>Returns the relation of this history to <paramref name="other"/>. It does not depend on clocks or
    /// addresses.</summary>
    public HistoryRelation To(History other)
    {
        if (Cluster != other.Cluster)
        {
            return Sources.Contains(other.Cluster) ? HistoryRelation.Copy
                : other.Sources.Contains(Cluster) ? HistoryRelation.Source
                : HistoryRelation.Unrelated;
        }

        var haveParted = Recoveries.Zip(other.Recoveries).Any(
            pair => pair.First != pair.Second && pair.First != UnknownRecovery && pair.Second != UnknownRecovery);
        return haveParted ? HistoryRelation.Sibling
            : Recoveries.Length > other.Recoveries.Length ? HistoryRelation.Successor
            : Recoveries.Length < other.Recoveries.Length ? HistoryRelation.Predecessor
            : HistoryRelation.Same;
    }

    /// <summary>Whether <paramref name="other"/> is a successor of this history that an operator has not rejected. A
    /// rejection covers one recovery and its successors, but not a later recovery of the history that was
    /// kept.</summary>
    /// <param name="rejected">The history that an operator has rejected in favor of this one, or null if there is
    /// none.</param>
    public bool IsReplacedBy(History other, History? rejected) => To(other) == HistoryRelation.Predecessor
        && !(rejected is not null && To(rejected) == HistoryRelation.Predecessor
            && rejected.To(other) is HistoryRelation.Same or HistoryRelation.Predecessor);

    /// <summary>Parses the IDs of the source clusters. Each line is either a cluster's ID, or a path of which one
    /// segment is such an ID.</summary>
    private static ImmutableArray<Guid> SourcesOf(ReadOnlySpan<byte> ancestors) => ancestors.IsEmpty ? [] :
    [
        .. Encoding.UTF8.GetString(ancestors).Split('\n', '/')
            .Select(part => Guid.TryParse(part, out var cluster) ? cluster : (Guid?)null).OfType<Guid>(),
    ];
}
