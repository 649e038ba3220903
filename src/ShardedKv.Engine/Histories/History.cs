using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Histories;

/// <summary>What one history is to another.</summary>
internal enum Kinship
{
    Same,

    /// <summary>It has replaced the other, by one recovery or several.</summary>
    Successor,

    /// <summary>A recovery has replaced it with the other.</summary>
    Predecessor,

    /// <summary>The two come from separate recoveries of one cluster, so neither has replaced the other.</summary>
    Sibling,

    /// <summary>It was restored from a backup of the other.</summary>
    Copy,

    /// <summary>The other was restored from a backup of it.</summary>
    Source,

    Unrelated,
}

/// <summary>One line of writes. Founding a cluster begins a history, and so does each recovery from a lost majority.
/// </summary>
/// <remarks>It is made of what the meta group and the restore points have always recorded. So clusters and backups of
/// earlier releases have a history too, and nothing here waits for a feature level.</remarks>
internal sealed record History(Guid Cluster)
{
    /// <summary>Stands for a recovery whose number was not kept. It matches every number.</summary>
    public const long UnknownRecovery = RecoveryRecord.UnknownNumber;

    private const int IdDigitsShown = 8;

    /// <summary>The numbers of the recoveries that have led to this history, the oldest first.</summary>
    public ImmutableArray<long> Recoveries { get; init; } = [];

    /// <summary>The cluster began with a restore. A restore into a cluster that has data does not count.</summary>
    public bool IsRestored { get; init; }

    /// <summary>The clusters that it was restored from, directly or through others, as far as they are known.</summary>
    public ImmutableArray<Guid> Sources { get; init; } = [];

    /// <summary>What operators read and type: the beginning of the cluster's ID, and the newest recovery.</summary>
    public string Name() =>
        Cluster.ToString("n")[..IdDigitsShown] + (Recoveries is [.., var newest] ? $"-{newest:x}" : "");

    public static History Of(MetaState state) => new(state.Cluster.Value)
    {
        Recoveries = state.Recovery?.Lineage ?? [],
        IsRestored = state.Origin.Point.Length > 0,
        Sources = SourcesOf(state.Origin.Ancestors.Span),
    };

    /// <summary>What this history is to another. No clock and no address has a say in that.</summary>
    public Kinship To(History other)
    {
        if (Cluster != other.Cluster)
        {
            return Sources.Contains(other.Cluster) ? Kinship.Copy
                : other.Sources.Contains(Cluster) ? Kinship.Source
                : Kinship.Unrelated;
        }

        var haveParted = Recoveries.Zip(other.Recoveries).Any(
            pair => pair.First != pair.Second && pair.First != UnknownRecovery && pair.Second != UnknownRecovery);
        return haveParted ? Kinship.Sibling
            : Recoveries.Length > other.Recoveries.Length ? Kinship.Successor
            : Recoveries.Length < other.Recoveries.Length ? Kinship.Predecessor
            : Kinship.Same;
    }

    /// <summary>An operator's choice holds against one recovery and its successors, and not against a later recovery
    /// of the history that was kept.</summary>
    /// <param name="rejected">The history against which an operator has chosen this one; null if there is none.</param>
    public bool IsReplacedBy(History other, History? rejected) => To(other) == Kinship.Predecessor
        && !(rejected is not null && To(rejected) == Kinship.Predecessor
            && rejected.To(other) is Kinship.Same or Kinship.Predecessor);

    /// <summary>Each line is a cluster's ID, or a file's name in which one part is such an ID.</summary>
    private static ImmutableArray<Guid> SourcesOf(ReadOnlySpan<byte> ancestors) => ancestors.IsEmpty ? [] :
    [
        .. Encoding.UTF8.GetString(ancestors).Split('\n', '/')
            .Select(part => Guid.TryParse(part, out var cluster) ? cluster : (Guid?)null).OfType<Guid>(),
    ];
}
