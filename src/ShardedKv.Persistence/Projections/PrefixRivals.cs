using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Projections;

/// <summary>Finds projections whose read models overlap. A rebuild of one would delete keys of the other.</summary>
internal static class PrefixRivals
{
    public static bool Overlap(string? one, string? other) =>
        Math.Min(one?.Length ?? 0, other?.Length ?? 0) is > 0 and var shorter && one![..shorter] == other![..shorter];

    /// <summary>Looks in all journals of the store. A projection that has never been allowed to begin has no keys, and
    /// so is no rival.</summary>
    /// <returns>How a message names the first rival; null if there is none.</returns>
    public static async Task<string?> FindAsync(StoreCalls store, ProjectionKeys own, string prefix)
    {
        foreach (var journal in prefix.Length == 0 ? [] : await JournalsAsync(store, own).ConfigureAwait(false))
        {
            await foreach (var name in ProjectionRows.NamesAsync(store, journal).ConfigureAwait(false))
            {
                if ((journal, name) != (own.Journal, own.Name)
                    && await new ProjectionRows(store, new(journal, name)).ReadAsync().ConfigureAwait(false)
                        is { Row: { FoundKeys: false } row }
                    && (Overlap(prefix, row.ReadModelPrefix) || Overlap(prefix, row.Next?.ReadModelPrefix)))
                {
                    return $"the projection '{name}' of the journal '{journal}'";
                }
            }
        }

        return null;
    }

    /// <summary>A login without rights on all keys sees only its own journal.</summary>
    private static async Task<List<string>> JournalsAsync(StoreCalls store, ProjectionKeys own)
    {
        try
        {
            return await JobSurvey.SpacesAsync(store, ReadTier.Linearizable).Where(JournalSettings.IsName)
                .ToListAsync().ConfigureAwait(false);
        }
        catch (KvPersistenceException refusal) when (refusal.Reply is Rejected { Reason: RejectReason.Forbidden })
        {
            return [own.Journal];
        }
    }
}
