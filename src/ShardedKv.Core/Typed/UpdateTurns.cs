using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

#pragma warning disable RS0030 // It belongs to a client of the store, which has a clock and waits.
/// <summary>Lets the oldest of the updates and transactions that conflict with each other go first. Thread-safe.
/// </summary>
/// <remarks>
/// With retries alone, a call that has lost has no better chance than a new one, and can lose until its timeout. So it
/// claims the keys that it has read, and younger calls do not write them until it has ended. Calls wait only for older
/// ones, so they cannot deadlock. The store's comparisons alone keep the data correct, so a claim may end at any time.
/// </remarks>
internal sealed class UpdateTurns(TimeProvider time)
{
    /// <summary>Further calls make no claim on that key.</summary>
    public const int ClaimsPerKeyMax = 1_024;

    /// <summary>An attempt that takes longer loses its claims, because its callback may wait for a younger call.
    /// </summary>
    public static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();

    /// <summary>The claims on each key, oldest first.</summary>
    private readonly Dictionary<Key, List<Claim>> _claims = [];
    private readonly TimeProvider _time = time;
    private long _lastNumber;
    private volatile bool _hasClaims;

    /// <summary>One for the process, because its callers may reach one cluster through different stores. Calls that
    /// use the same key in different clusters therefore take turns too, once one of them has had a conflict.</summary>
    public static UpdateTurns Shared { get; } = new(TimeProvider.System);

    /// <param name="prefix">The prefix of the view through which the call names its keys.</param>
    /// <param name="timeout">After half of it, the call no longer waits for others. With a very short one it never
    /// does, because there might be no time left for another attempt.</param>
    public Call Begin(KeyPrefix? prefix, TimeSpan timeout) =>
        new(this, NextNumber(), prefix, timeout < TimeoutMin ? TimeSpan.Zero : timeout / 2);

    /// <summary>The time of day, made unique, so that leaders put this process's calls in the same order.</summary>
    private long NextNumber()
    {
        var now = _time.GetUtcNow().UtcTicks;
        lock (_lock)
        {
            return _lastNumber = Math.Max(_lastNumber + 1, now);
        }
    }

    /// <returns>A task that ends with a claim of an older call on one of the keys; null if there is no such claim.
    /// </returns>
    private Task? FindOlderClaim(long number, Key[] keys)
    {
        lock (_lock)
        {
            // Waiting for the nearest one wakes a single call at the end of each claim.
            return keys.Select(key => _claims.GetValueOrDefault(key)?.FindLast(claim => claim.Number < number))
                .OfType<Claim>()
                .MaxBy(claim => claim.Number)?.Ended.Task;
        }
    }

    private void Replace(Claim? old, Claim? claim)
    {
        lock (_lock)
        {
            foreach (var key in old?.Keys ?? [])
            {
                if (_claims.TryGetValue(key, out var line) && line.Remove(old!) && line.Count == 0)
                {
                    _claims.Remove(key);
                }
            }

            foreach (var key in claim?.Keys ?? [])
            {
                var line = _claims.GetValueOrDefault(key) ?? (_claims[key] = []);
                if (line.Count < ClaimsPerKeyMax)
                {
                    line.Insert(line.FindLastIndex(other => other.Number < claim!.Number) + 1, claim!);
                }
            }

            _hasClaims = _claims.Count > 0;
        }

        old?.Ended.TrySetResult();
    }

    /// <summary>One call with all of its attempts. Dispose it when the call ends.</summary>
    /// <param name="number">Older calls have lower numbers.</param>
    internal sealed class Call(UpdateTurns turns, long number, KeyPrefix? prefix, TimeSpan patience) : IDisposable
    {
        private readonly long _began = turns._time.GetTimestamp();
        private IEnumerable<Key> _read = [];
        private IEnumerable<Key> _written = [];
        private Claim? _claim;
        private ITimer? _turn;

        /// <summary>Whether the call still waits for older ones.</summary>
        public bool TakesTurns => PatienceLeft > TimeSpan.Zero;

        public TimeSpan Age => turns._time.GetElapsedTime(_began);

        /// <summary>The keys that the last attempt was going to write.</summary>
        public IEnumerable<Key> Written => _written;

        /// <summary>Ends when the store has answered the latest commit, also after a cancellation.</summary>
        public Task? Commit { get; set; }

        private TimeSpan PatienceLeft => patience - Age;

        /// <summary>The turn for a read that is sent now.</summary>
        public ReadTurn TurnOf(TurnUse use) =>
            new(number, ReadTurn.Clamp(Age.TotalMilliseconds), ReadTurn.Clamp(PatienceLeft.TotalMilliseconds), use);

        /// <summary>Notes the keys of the current attempt, which must not change any more.</summary>
        /// <returns>False if an older call goes first, and the attempt must end as it would after a conflict.</returns>
        public bool MayWrite(IEnumerable<Key> read, IEnumerable<Key> written)
        {
            (_read, _written) = (read, written);
            return !turns._hasClaims || !TakesTurns || turns.FindOlderClaim(number, WithPrefix(written)) is null;
        }

        /// <summary>Claims the keys that the failed attempt has read.</summary>
        public void Lost()
        {
            _turn?.Dispose();
            var old = _claim;
            turns.Replace(old, _claim = new Claim(number, WithPrefix(_read)));
        }

        /// <summary>Pauses, and then waits until no older call claims a key that the failed attempt was going to write.
        /// </summary>
        /// <remarks>The claim's time begins when this ends. It needs no context of the caller's, which may never run
        /// again if it is that of an actor that has stopped.</remarks>
        public async Task WaitAsync(TimeSpan pause, CancellationToken cancellation)
        {
            try
            {
                await Task.Delay(pause, turns._time, cancellation).ConfigureAwait(false);
                var written = WithPrefix(_written);
                while (PatienceLeft is { Ticks: > 0 } left && turns.FindOlderClaim(number, written) is { } older)
                {
                    // A timer counts whole milliseconds, and would not wait at all for a fraction of one.
                    await older.WaitAsync(left + TimeSpan.FromMilliseconds(1), turns._time, cancellation)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    cancellation.ThrowIfCancellationRequested();
                }
            }
            finally
            {
                var claim = _claim;
                _turn = turns._time.CreateTimer(
                    _ => turns.Replace(claim, null), null, TurnMax, Timeout.InfiniteTimeSpan);
            }
        }

        /// <summary>A cancelled call keeps its turn while its commit is under way. Otherwise callers that keep
        /// cancelling would pile up commits at the keys' locks, ahead of those who wait.</summary>
        public void Dispose()
        {
            if (Commit is not { IsCompleted: false } commit)
            {
                DropClaim();
                return;
            }

            Lost();
            _ = DropClaimAfterAsync(commit);
        }

        public void DropClaim()
        {
            _turn?.Dispose();
            if (_claim is not null)
            {
                turns.Replace(_claim, null);
            }
        }

        private async Task DropClaimAfterAsync(Task commit)
        {
            await commit.WaitAsync(TurnMax, turns._time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            DropClaim();
        }

        /// <summary>A key that is too long with the prefix is left out, because the store rejects it.</summary>
        private Key[] WithPrefix(IEnumerable<Key> keys) => prefix is { } scope
            ? [.. keys.Where(key => scope.Bytes.Span.Length + key.Span.Length <= Key.BytesMax)
                .Select(key => scope.Add(key))]
            : [.. keys];
    }

    private sealed class Claim(long number, Key[] keys)
    {
        public long Number => number;

        public Key[] Keys => keys;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
