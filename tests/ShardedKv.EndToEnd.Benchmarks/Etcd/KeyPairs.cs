using System.Text;
using ShardedKv.Actors.Status;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Two keys for each transaction. The first ones are of one length, and so are the second ones, so that a request's length never changes.</summary>
internal sealed class KeyPairs(IEnumerable<(string First, string Second)> pairs)
{
    private readonly (byte[] First, byte[] Second)[] _pairs = [.. pairs.Select(pair => (Encoding.ASCII.GetBytes(pair.First), Encoding.ASCII.GetBytes(pair.Second)))];

    public int Count => _pairs.Length;

    public (byte[] First, byte[] Second) this[int number] => _pairs[number];

    /// <summary>The text in braces decides the shard.</summary>
    public static KeyPairs OfOneShard(int count) => new(Enumerable.Range(0, count).Select(number => ($"{{pair-{number:d9}}}/1", $"{{pair-{number:d9}}}/2")));

    /// <summary>The second key is in any shard but the first one's.</summary>
    public static KeyPairs OfTwoShards(IReadOnlyList<ShardRow> shards, int count) => new(shards.SelectMany(shard =>
        ShardKeys.Of($"first-{shard.Shard:d4}", shard)
            .Zip(ShardKeys.Of($"second-{shard.Shard:d4}", [.. shards.Where(other => other != shard)]))
            .Take((count + shards.Count - 1) / shards.Count)).Take(count));

    /// <param name="request">Has the keys of the first pair in it.</param>
    /// <returns>Where they are.</returns>
    public Places Find(ReadOnlySpan<byte> request) => new(All(request, _pairs[0].First), All(request, _pairs[0].Second));

    public void Write(int number, Places places, Span<byte> request)
    {
        foreach (var place in places.First)
        {
            _pairs[number].First.CopyTo(request[place..]);
        }

        foreach (var place in places.Second)
        {
            _pairs[number].Second.CopyTo(request[place..]);
        }
    }

    private static int[] All(ReadOnlySpan<byte> request, ReadOnlySpan<byte> key)
    {
        var places = new List<int>();
        for (var from = 0; request[from..].IndexOf(key) is >= 0 and var at; from += at + key.Length)
        {
            places.Add(from + at);
        }

        return [.. places];
    }

    internal sealed record Places(int[] First, int[] Second);
}
