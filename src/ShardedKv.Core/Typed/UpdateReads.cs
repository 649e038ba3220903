using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>The reads of one update or transaction, in all of its attempts. With them it takes turns with the calls of
/// other processes (<see cref="ReadTurn"/>). It is thread-safe. Dispose it when the call ends.</summary>
/// <remarks><see cref="UpdateTurns"/> orders the calls of one process from their first conflict on, because that costs
/// no message. A claim at a key's leader does, so only a call that starves makes one.</remarks>
internal sealed class UpdateReads(KvStore store, UpdateTurns.Call call) : IDisposable
{
    /// <summary>A call that still loses after so many attempts with claims is losing to plain writes, or is too slow.
    /// Its claims would hold up others in vain.</summary>
    public const int ClaimingAttemptsMax = 16;

    public static readonly TimeSpan StarvesAfter = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();

    /// <summary>The last revision that was read of each key, or null if the key was absent.</summary>
    private readonly Dictionary<Key, Revision?> _seen = [];

    /// <summary>The keys that the call writes or has seen change. Other keys are not claimed, because they may be
    /// settings that every transaction reads.</summary>
    private readonly HashSet<Key> _contended = [];

    private readonly HashSet<Key> _claimed = [];
    private int _starvingAttempts;

    /// <summary>To be called before each attempt but the first.</summary>
    public void BeginRetry()
    {
        lock (_lock)
        {
            if (_seen.Count + _contended.Count > 4 * Transaction.OperationsMax)
            {
                // The callback uses other keys in each attempt.
                _seen.Clear();
                _contended.Clear();
            }

            _contended.UnionWith(call.Written);
            _starvingAttempts += call.Age >= StarvesAfter ? 1 : 0;
        }
    }

    /// <inheritdoc cref="StoredValues.ReadAsync"/>
    public async ValueTask<Found?> ReadAsync(Key key, CancellationToken cancellation)
    {
        var found = await store.ReadAsync(key, cancellation, call.TurnOf(UseFor(key))).ConfigureAwait(false);
        lock (_lock)
        {
            if (_seen.TryGetValue(key, out var before) && before != found?.Revision)
            {
                _contended.Add(key);
            }

            _seen[key] = found?.Revision;
        }

        return found;
    }

    /// <summary>Releases the claims in the background. One whose release is lost ends by itself.</summary>
    public void Dispose()
    {
        Key[] claimed;
        lock (_lock)
        {
            claimed = [.. _claimed];
        }

        foreach (var key in claimed)
        {
            _ = IgnoreFailureAsync(ReleaseAsync(key));
        }

        static async Task IgnoreFailureAsync(Task release) =>
            await release.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private TurnUse UseFor(Key key)
    {
        lock (_lock)
        {
            if (_starvingAttempts is 0 or > ClaimingAttemptsMax || !_contended.Contains(key))
            {
                return TurnUse.Wait;
            }

            _claimed.Add(key);
            return TurnUse.Claim;
        }
    }

    private async Task ReleaseAsync(Key key)
    {
        var unfenced = new KvStore(store.Whole, store.Options with { Fence = null });
        await unfenced.AskAsync(new Get(key).WithTurn(call.TurnOf(TurnUse.Release))).ConfigureAwait(false);
    }
}
