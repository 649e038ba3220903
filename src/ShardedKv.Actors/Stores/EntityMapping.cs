using System.Collections.Concurrent;

namespace ShardedKv.Actors.Stores;

/// <summary>How this member assigns the entities of one type to shards. Members compare it by samples, because
/// functions cannot be compared. Thread-safe.</summary>
/// <param name="shardOf">Returns the shard of an entity's ID. It is the application's code, and may throw.</param>
internal sealed class EntityMapping(Func<string, string> shardOf)
{
    private const int SeenMax = 8;
    private const int IdLengthMax = 200;

    /// <summary>These serve until real IDs have come. A function that parses its IDs accepts some of them.</summary>
    private static readonly string[] Made =
    [
        "1", "17", "4711", "100003", "3f2504e0-4f89-41d3-9a0c-0305e82c3301", "9b2d7c1e-55aa-4e0b-8c3d-7f6e5d4c3b2a",
    ];

    private readonly ConcurrentDictionary<string, bool> _seen = new();
    private int _count;

    /// <summary>Called for each message, so it soon does nothing.</summary>
    public void Note(string entityId)
    {
        if (_count < SeenMax && entityId.Length <= IdLengthMax && _seen.TryAdd(entityId, true))
        {
            Interlocked.Increment(ref _count);
        }
    }

    /// <returns>The shard of each sample ID that the function accepts.</returns>
    public Dictionary<string, string> Samples() => Made.Union(_seen.Keys)
        .Select(id => (Id: id, Shard: ShardOf(id))).Where(sample => sample.Shard is not null)
        .ToDictionary(sample => sample.Id, sample => sample.Shard!);

    /// <param name="others">The <see cref="Samples"/> of another member.</param>
    public bool Differs(IReadOnlyDictionary<string, string> others) =>
        others.Any(sample => ShardOf(sample.Key) is { } shard && shard != sample.Value);

    private string? ShardOf(string id)
    {
        try
        {
            return shardOf(id);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }
}
