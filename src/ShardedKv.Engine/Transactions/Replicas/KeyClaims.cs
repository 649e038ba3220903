using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>The keys that starving updates have claimed at a leader. Younger updates wait before they read them.
/// </summary>
/// <remarks>A call that waits at its read holds no locks, and waits only for older calls, so this cannot deadlock.
/// Holding back its commit instead could, because that may have locked keys in other shards. The commits' comparisons
/// alone keep the data correct, so nothing of this is in the log, and a new leader begins without it.</remarks>
internal sealed class KeyClaims
{
    /// <summary>For all claims of a group. Further calls make none.</summary>
    public const int BytesMax = 512 * 1024;

    /// <summary>What a claim takes besides its key.</summary>
    public const int ClaimBytes = 192;

    /// <summary>Calls that began further apart are ordered by their ages, which no wrong clock affects. Closer ones are
    /// ordered by their callers' clocks, on which all leaders agree however long the reads have travelled.</summary>
    public const int CloseMilliseconds = 500;

    /// <summary>A claim that is not renewed ends after this, because its caller may have died.</summary>
    public static readonly TimeSpan Lasts = TimeSpan.FromSeconds(1);

    /// <summary>Over distant links, that time has to cover several reads and a commit.</summary>
    private const int LastsRoundTrips = 16;

    private readonly Dictionary<Key, List<Claim>> _claims = [];
    private int _bytes;

    public bool IsEmpty => _claims.Count == 0;

    /// <summary>Makes, renews or ends the claim of the read's call.</summary>
    /// <returns>False if the read has to come again, because an older call goes first.</returns>
    public bool Admit(Key key, ReadTurn turn, LinkMap links, MonotonicTime now)
    {
        var began = now.Milliseconds - turn.Age;
        Remove(key, now, turn.Call);
        if (turn.Use == TurnUse.Claim && _bytes + BytesOf(key) <= BytesMax)
        {
            // The key is copied, because it is a slice of a whole frame.
            var line = _claims.GetValueOrDefault(key) ?? (_claims[Key.Of(key.Memory.ToArray())] = []);
            var ends = now.Milliseconds + (long)links.Fit(Lasts, LastsRoundTrips).TotalMilliseconds;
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

    /// <summary>Removes the key's claims that have ended, and that of the call.</summary>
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

    /// <summary>Its times are milliseconds of this node's monotonic clock.</summary>
    private readonly record struct Claim(long Call, long Began, long Ends);
}
