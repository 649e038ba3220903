using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Tracks the keys that starving read-modify-write updates have claimed at a leader. Younger updates must wait
/// before they read those keys.</summary>
/// <remarks>An update that waits at its read holds no locks, and waits only for older updates, so this cannot deadlock.
/// Delaying its commit instead could deadlock, because the commit may hold locks in other shards. Correctness depends
/// only on the commits' comparisons, so claims are not logged, and a new leader starts without them.</remarks>
internal sealed class KeyClaims
{
    /// <summary>The memory limit for all claims of a group. Beyond it, updates get no claim.</summary>
    public const int BytesMax = 512 * 1024;

    /// <summary>The estimated memory of a claim, without its key.</summary>
    public const int ClaimBytes = 192;

    /// <summary>Updates that began further apart than this are ordered by their ages, which clock skew does not affect.
    /// Closer ones are ordered by their callers' clocks, so that all leaders agree on the order however long the reads
    /// were in transit.</summary>
    public const int CloseMilliseconds = 500;

    /// <summary>A claim expires after this time unless it is renewed, because its caller may have crashed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1);

    /// <summary>Over distant links a claim lasts this many round trips, which covers several reads and a
    /// commit.</summary>
    private const int LifetimeRoundTrips = 16;

    private readonly Dictionary<Key, List<Claim>> _claims = [];
    private int _bytes;

    public bool IsEmpty => _claims.Count == 0;

    /// <summary>Makes, renews or ends the claim of the update that a read belongs to.</summary>
    /// <returns>False if the read must be retried, because an older update has claimed the key.</returns>
    public bool Admit(Key key, ReadTurn turn, LinkMap links, MonotonicTime now)
    {
        var began = now.Milliseconds - turn.Age;
        Remove(key, now, turn.Call);
        if (turn.Use == TurnUse.Claim && _bytes + BytesOf(key) <= BytesMax)
        {
            // The key is copied, because a slice would keep a whole network frame in memory.
            var line = _claims.GetValueOrDefault(key) ?? (_claims[Key.Of(key.Memory.ToArray())] = []);
            var ends = now.Milliseconds + (long)links.Fit(Lifetime, LifetimeRoundTrips).TotalMilliseconds;
            line.Add(new Claim(turn.Call, began, ends));
            _bytes += BytesOf(key);
        }

        return turn.Use == TurnUse.Release || turn.Patience == 0
            || !_claims.TryGetValue(key, out var others) || !others.Exists(IsOlder);

        bool IsOlder(Claim claim) =>
            Math.Abs(claim.Began - began) > CloseMilliseconds ? claim.Began < began : claim.Call < turn.Call;
    }

    public void Tick(MonotonicTime now)
    {
        foreach (var key in _claims.Keys)
        {
            Remove(key, now, call: null);
        }
    }

    private static int BytesOf(Key key) => ClaimBytes + key.Memory.Length;

    /// <summary>Removes the key's expired claims, and the claim of <paramref name="call"/> if one is given.</summary>
    private void Remove(Key key, MonotonicTime now, long? call)
    {
        if (_claims.TryGetValue(key, out var line))
        {
            _bytes -= BytesOf(key) * line.RemoveAll(claim => claim.Call == call || claim.Ends <= now.Milliseconds);
            if (line.Count == 0)
            {
                _claims.Remove(key);
            }
        }
    }

    /// <summary>One update's claim on a key. <c>Began</c> and <c>Ends</c> are milliseconds of this node's monotonic
    /// clock.</summary>
    private readonly record struct Claim(long Call, long Began, long Ends);
}
