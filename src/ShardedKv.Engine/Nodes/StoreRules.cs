using System.Collections.Immutable;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Engine.Nodes;

/// <summary>Describes the store that a member of Akka.Cluster uses.</summary>
/// <param name="Store">The cluster ID of the store, or null while the member belongs to none.</param>
/// <param name="Uses">Names the features for which members must share one store, such as a journal or failover.</param>
/// <param name="IsRefused">True if the member has found that its store differs from that of an older member.</param>
internal sealed record MemberStore(
    string Address, Guid? Store, ImmutableArray<string> Uses, ImmutableArray<string> Roles, bool IsRefused)
{
    /// <summary>An encoded <see cref="HistoryReport"/>. Null from a client node.</summary>
    public byte[]? History { get; init; }

    /// <summary>
    /// The shard regions that host entities on the member, by name. Each has the shards of some sample IDs, or null if
    /// its entities do not run next to their data.
    /// </summary>
    public Dictionary<string, Dictionary<string, string>?>? Regions { get; init; }

    /// <summary>Call only if the member has a store. Without a report, it fits every history of its cluster.</summary>
    /// <exception cref="ArgumentException">The report cannot be read.</exception>
    public HistoryReport Report() => HistoryReport.Decode(History) ?? new(new History(Store!.Value)) { IsBlank = true };
}

/// <summary>Decides whether members of one Akka.Cluster may have different stores.</summary>
internal static class StoreRules
{
    public const string Failover = "failover";

    private const string JournalPrefix = "the journal ";

    public static string Journal(string name) => $"{JournalPrefix}'{name}'";

    public static string Entities(string typeName) => $"the sharded entities '{typeName}'";

    /// <summary>For each use, the oldest member that has it decides which store is the right one.</summary>
    /// <param name="older">The members that are older than this one, oldest first.</param>
    /// <returns>The reason why this member must not serve, or else a warning for the operator. Both may be
    /// null.</returns>
    public static (string? Refusal, string? Warning) Evaluate(MemberStore own, IEnumerable<MemberStore> older)
    {
        var open = own.Uses.ToList();
        string? warning = null;
        foreach (var other in older.Where(member => member is { Store: not null, IsRefused: false }))
        {
            var shared = open.Where(use => IsShared(use, own, other)).ToList();

            // Of two histories that a recovery connects, the older one stops or catches up by itself.
            var kinship = HistoryRules.RelationOf(own.Report(), other.Report());
            if (kinship is HistoryRelation.Same or HistoryRelation.Successor or HistoryRelation.Predecessor)
            {
                open.RemoveAll(shared.Contains);
                continue;
            }

            var difference = $"this member uses store {NameOf(own)}, but the older member {other.Address} of the "
                + $"same Akka cluster uses store {NameOf(other)}";
            string NameOf(MemberStore member) =>
                kinship == HistoryRelation.Sibling ? member.Report().History.Name() : $"{member.Store:n}";
            if (shared.Count > 0)
            {
                return ($"{difference}, and both have {string.Join(" and ", shared)}. Give all members the same "
                    + "bootstrap setting, such as KvBootstrap.FromCluster, and restart them. Before that, move "
                    + "away the data directories of the store that you do not want; the two cannot be merged", null);
            }

            warning ??= $"{difference}. They share no journal, sharded entities or failover, so both keep serving. "
                + "If they should be one store, give all members the same bootstrap setting";
        }

        return (null, warning);
    }

    /// <summary>Members with different roles are different services, whose journals may have the same name.</summary>
    private static bool IsShared(string use, MemberStore own, MemberStore other) => other.Uses.Contains(use)
        && (!use.StartsWith(JournalPrefix, StringComparison.Ordinal)
            || own.Roles.IsEmpty || other.Roles.IsEmpty || own.Roles.Any(other.Roles.Contains));
}
