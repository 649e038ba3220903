using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;

namespace ShardedKv.MixedWorkload;

/// <summary>What one round does, and what its judge may assume.</summary>
/// <param name="Seed">Decides the requests, as far as they do not depend on replies.</param>
/// <param name="Prefix">Starts every key and lock name. Nobody else may ever have used it; it has no braces.</param>
/// <param name="ShardOf">The shard of a key, according to the cluster's configuration.</param>
public sealed record WorkloadOptions(int Seed, string Prefix, Func<Key, ShardId> ShardOf)
{
    /// <summary>Requests that each client draws. Resends come on top.</summary>
    public int RequestsPerClient { get; init; } = 60;

    /// <summary>Clients draw no more requests once the round has lasted this long.</summary>
    public TimeSpan DurationMax { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The longest pause between a reply and the client's next request.</summary>
    public TimeSpan ThinkMax { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The deadline of most requests.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The longest of the short deadlines. About the time that a transaction takes is a good value.</summary>
    public TimeSpan ShortDeadlineMax { get; init; } = TimeSpan.FromMilliseconds(60);

    /// <summary>The longest time to live of keys that expire during the round; null: none does.</summary>
    public TimeSpan? ExpiryMax { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>How long a lock lasts without a renewal.</summary>
    public TimeSpan LockTime { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>The length of large values. HTTP stores a value in parts only above 1 MiB.</summary>
    public int LargeBytes { get; init; } = KvStoreObjects.PartBytes + 1;

    /// <summary>The share of single puts and compare-and-sets that write a large value.</summary>
    public int LargePercent { get; init; } = 5;

    /// <summary>Whether some requests carry a fencing token that was never issued.</summary>
    public bool ForgesTokens { get; init; } = true;

    /// <summary>Whether a client that has not held the lock uses the newest token of the others. A slow client sends
    /// too few requests in a round to get a token of its own.</summary>
    public bool SharesTokens { get; init; }

    /// <summary>Whether a transaction may have several conditions on one key.</summary>
    public bool ComparesKeysTwice { get; init; } = true;

    /// <summary>Whether clients also list locks and the sizes of keys. Only a node's own store takes such scans.
    /// </summary>
    public bool Inspects { get; init; }

    /// <summary>Whether clients send many more session, bounded and eventual reads and listings.</summary>
    public bool FavoursWeakReads { get; init; }

    /// <summary>How long the start and the end of a round wait for the store before they call it stuck.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The greatest factor between the rate of a node's clock and that of the clients' clock.</summary>
    public double ClockRateMax { get; init; } = 1.001;

    /// <summary>Allows for the store's rounding of times to milliseconds.</summary>
    public TimeSpan ClockSlack { get; init; } = TimeSpan.FromMilliseconds(3);

    /// <summary>A replica measures its staleness in ticks, so a bounded read may be older by this much.</summary>
    public TimeSpan StalenessSlack { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The search for an order gives up after trying so many steps, which bounds time and memory.</summary>
    public long SearchStepsMax { get; init; } = 20_000_000;

    /// <summary>The earliest time at which a span can be over that a request sent at this time has started.</summary>
    internal TimeSpan EarliestEnd(TimeSpan sent, TimeSpan span) => sent + (span / ClockRateMax) - ClockSlack;
}
