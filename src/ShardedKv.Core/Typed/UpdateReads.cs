using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>The reads of one update or transaction, in all of its attempts. With them it takes turns with the calls of
/// other processes (<see cref="ReadTurn"/>). It is thread-safe. Dispose it when the call ends.</summary>
/// <remarks><see cref="UpdateTurns"/> orders the calls of one process from their first conflict on, because that costs
/// no message. A claim at a key's leader does, so only a call that starves makes one.</remarks>
internal sealed class UpdateReads(KvStore store, UpdateTurns.Call call) : IDisposable
{
    /// <summary>A call that has lost so many attempts with claims is probably losing to plain writes, or is too slow.
    /// It then makes as many without any, so that it does not hold up the others until its timeout.</summary>
    public const int ClaimingAttemptsMax = 3;

    public static readonly TimeSpan StarvesAfter = TimeSpan.FromMilliseconds(200);

    private static readonly AsyncLocal<UpdateReads?> Retrying = new();

    /// <summary>The call in whose callback this one runs, if that has had a conflict.</summary>
    private readonly UpdateReads? _outer = Retrying.Value is { _hasEnded: false } outer ? outer : null;

    private readonly Lock _lock = new();

    /// <summary>The last revision that was read of each key, or null if the key was absent.</summary>
    private readonly Dictionary<Key, Revision?> _seen = [];

    /// <summary>The keys that the call writes or has seen change. Other keys are not claimed, because they may be
    /// settings that every transaction reads.</summary>
    private readonly HashSet<Key> _contended = [];

    private readonly HashSet<Key> _claimed = [];
    private int _starvingAttempts;
    private bool _isRetry;
    private volatile bool _hasEnded;

    private bool LetsOthersPass => (_starvingAttempts - 1) / ClaimingAttemptsMax % 2 == 1;

    /// <summary>To be called before each attempt but the first.</summary>
    public void BeginRetry()
    {
        (Retrying.Value, _isRetry) = (this, true);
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

        if (LetsOthersPass)
        {
            call.DropClaim();
            ReleaseAll();
        }
    }

    /// <summary>Whether the first attempt may read a key from any replica, which is this node's own if it has one. The
    /// commit compares the key anyway.</summary>
    public bool MayBeStale(Key key) => !_isRetry && store.Options.Fence is null && !RecentWrites.MayHave(key);

    /// <inheritdoc cref="StoredValues.ReadAsync"/>
    public async ValueTask<Found?> ReadAsync(Key key, CancellationToken cancellation, bool mayBeStale = false)
    {
        // A nested call takes no turn, because it might wait for the very call that waits for it.
        var turn = mayBeStale || _outer is { _hasEnded: false } ? null : call.TurnOf(UseFor(key));
        var view = store.ViewFor(key);
        view = mayBeStale ? new(view.Whole, view.Options with { Tier = ReadTier.Eventual }) : view;
        var found = turn?.Use == TurnUse.Claim
            ? await ClaimAsync(view, key, turn, cancellation).WaitAsync(cancellation).ConfigureAwait(false)
            : await view.ReadAsync(key, cancellation, turn).ConfigureAwait(false);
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

    public void Dispose()
    {
        _hasEnded = true;
        ReleaseAll();
    }

    /// <summary>The region goes on retrying a read whose caller has cancelled, and each retry renews the claim. So this
    /// waits for the read's end, and then releases the claim again.</summary>
    private async Task<Found?> ClaimAsync(KvStore view, Key key, ReadTurn? turn, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var found = await view.ReadAsync(key, CancellationToken.None, turn).ConfigureAwait(false);
        if (cancellation.IsCancellationRequested)
        {
            await ReleaseAsync(key).ConfigureAwait(false);
        }

        return found;
    }

    /// <summary>Releases the claims in the background. One whose release is lost ends by itself.</summary>
    private void ReleaseAll()
    {
        Key[] claimed;
        lock (_lock)
        {
            claimed = [.. _claimed];
            _claimed.Clear();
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
            if (_starvingAttempts == 0 || LetsOthersPass || !_contended.Contains(key))
            {
                return TurnUse.Wait;
            }

            _claimed.Add(key);
            return TurnUse.Claim;
        }
    }

    private async Task ReleaseAsync(Key key)
    {
        var unfenced = new KvStore(store.Whole, store.Options with { Fence = null }).ViewFor(key);
        await unfenced.AskAsync(new Get(key).WithTurn(call.TurnOf(TurnUse.Release))).ConfigureAwait(false);
    }
}
