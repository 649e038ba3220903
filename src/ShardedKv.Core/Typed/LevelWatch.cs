using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Learns whether a store has reached a feature level, for a caller that can do without it. The class is
/// thread-safe.</summary>
internal sealed class LevelWatch(int level)
{
    /// <summary>If learning the level takes a request, a lower one is believed for this long.</summary>
    private const long RememberedMilliseconds = 1_000;

    private long _belowUntil;

    /// <summary>Whether the store has answered a request of the level.</summary>
    public bool IsReached { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>To be called if the store has rejected a request with <see cref="RejectReason.FeatureLevel"/>. An
    /// application's own wrapper of the store cannot tell the level, and a node may hear of it late.</summary>
    public void Refused() => Volatile.Write(ref _belowUntil, Environment.TickCount64 + RememberedMilliseconds);

    public async ValueTask<bool> IsKnownToBeBelowAsync(IKvStore store, CancellationToken cancellation)
    {
        if (IsReached || Environment.TickCount64 < Volatile.Read(ref _belowUntil))
        {
            return !IsReached;
        }

        var asked = IStoreInternals.Of(store).GetLevelAsync(cancellation);
        var tookRequest = !asked.IsCompleted;
        var isBelow = await asked.ConfigureAwait(false) < level;
        Volatile.Write(ref _belowUntil, isBelow && tookRequest ? Environment.TickCount64 + RememberedMilliseconds : 0);
        return isBelow;
    }
}
