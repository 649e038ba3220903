using ShardedKv.Core.Groups;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>A store that knows its cluster's feature level. Libraries ask it before they write a new format.</summary>
internal interface ITellsLevel
{
    /// <summary>Whether a store has a level. One that has no cluster, such as the test double, has every level.
    /// </summary>
    /// <returns>False if the level is lower, or is not known yet.</returns>
    static async Task<bool> HasAsync(IKvStore store, int level, CancellationToken cancellation) =>
        await OfAsync(store, cancellation).ConfigureAwait(false) >= level;

    static Task<int?> OfAsync(IKvStore store, CancellationToken cancellation) =>
        KvStore.Of(store).Whole is ITellsLevel teller
            ? teller.GetLevelAsync(cancellation)
            : Task.FromResult<int?>(FeatureLevels.Known);

    /// <returns>Null if the store has not heard from its cluster.</returns>
    Task<int?> GetLevelAsync(CancellationToken cancellation);
}
