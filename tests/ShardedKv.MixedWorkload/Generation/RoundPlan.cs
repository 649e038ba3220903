using ShardedKv.Core.Keys;

namespace ShardedKv.MixedWorkload.Generation;

/// <summary>
/// What the clients of one round share: the keys, and how often each kind and option is drawn. The shares differ from
/// round to round, because a rare combination needs a round that is mostly about it.
/// </summary>
internal sealed class RoundPlan
{
    private const int NamesTriedMax = 10_000;

    public RoundPlan(WorkloadOptions options)
    {
        var random = new Random(options.Seed);
        var (shards, keysPerShard) = random.Pick([(2, 1), (2, 2), (2, 2), (3, 1), (3, 2)]);
        var byShard = new Dictionary<int, List<Key>>();
        var wanted = shards * keysPerShard;
        for (var name = 0; name < NamesTriedMax && byShard.Values.Sum(keys => keys.Count) < wanted; name++)
        {
            var key = Key.FromText($"{options.Prefix}{name}");
            var shard = options.ShardOf(key).Value;
            if (byShard.Count < shards)
            {
                byShard.TryAdd(shard, []);
            }

            if (byShard.TryGetValue(shard, out var keys) && keys.Count < keysPerShard)
            {
                keys.Add(key);
            }
        }

        Keys = [.. byShard.Values.SelectMany(keys => keys).Order()];
        Lock = random.Percent(50) ? random.Pick(Keys) : Key.FromText($"{options.Prefix}lock");
        WeightSeed = random.Next();
        ExpiringPercent = random.Pick([10, 40, 80]);
        ShortDeadlinePercent = random.Pick([0, 10, 30]);
        IdentifiedPercent = random.Pick([30, 70, 100]);
        HoldingPercent = random.Pick([5, 20, 60]);
        TextPercent = random.Pick([0, 10, 40]);
        PairWeight = random.Pick([0, 0, 0, 0, 100]);
    }

    /// <summary>In ascending order.</summary>
    public IReadOnlyList<Key> Keys { get; }

    /// <summary>The lock's name, which may also be the name of a key.</summary>
    public Key Lock { get; }

    /// <summary>Decides which kinds of request this round favours.</summary>
    public int WeightSeed { get; }

    public int ExpiringPercent { get; }

    public int ShortDeadlinePercent { get; }

    public int IdentifiedPercent { get; }

    public int HoldingPercent { get; }

    /// <summary>The share of values that are not numbers, so that increments of them are refused.</summary>
    public int TextPercent { get; }

    /// <summary>How much this round favours the transactions that can show write skew.</summary>
    public int PairWeight { get; }
}
