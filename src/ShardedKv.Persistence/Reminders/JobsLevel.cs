using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Remembers which stores have <see cref="FeatureLevels.Jobs"/>, because an HTTP client asks a node.</summary>
internal static class JobsLevel
{
    private static readonly ConditionalWeakTable<IKvStore, object?> Reached = [];

    public static async Task<bool> IsReachedAsync(IKvStore store, CancellationToken cancellation)
    {
        var whole = KvStore.Of(store).Whole;
        if (!Reached.TryGetValue(whole, out _)
            && await IStoreInternals.HasLevelAsync(whole, FeatureLevels.Jobs, cancellation).ConfigureAwait(false))
        {
            Reached.TryAdd(whole, null);
        }

        return Reached.TryGetValue(whole, out _);
    }
}
