using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>What this process has learned about the collections of one store. The class is thread-safe.</summary>
internal sealed class StoreKnowledge
{
    /// <summary>A process that uses more collections of one store forgets them all, and reads them again.</summary>
    private const int CollectionsMax = 10_000;

    private static readonly ConditionalWeakTable<IKvStore, StoreKnowledge> OfStores = [];

    public ConcurrentDictionary<Key, StoredCollection> Definitions { get; } = [];

    /// <summary>By the collection's name, the index's number and <see cref="KvIndex{T}.Build"/>.</summary>
    public ConcurrentDictionary<(Key Name, int Index, string Build), IndexVerdict> Verdicts { get; } = [];

    public LevelWatch Level { get; } = new(FeatureLevels.Lookups);

    public static StoreKnowledge Of(IKvStore store) => OfStores.GetOrAdd(store, static _ => new());

    public void MakeRoom()
    {
        if (Definitions.Count >= CollectionsMax || Verdicts.Count >= CollectionsMax * StoredCollection.IndexesMax)
        {
            Definitions.Clear();
            Verdicts.Clear();
        }
    }
}

/// <summary>Whether a program computes the fields that an index has stored.</summary>
/// <param name="fault">Gives the message for its lookups, or null if the values that were checked agree.</param>
internal sealed class IndexVerdict(Lazy<Task<string?>> fault)
{
    private const long NoteMilliseconds = 30_000;

    private long _noteAt = long.MinValue;

    public Task<string?> Fault => fault.Value;

    /// <summary>The <see cref="StoredIndex.Disputed"/> value that was among those checked.</summary>
    public string Disputed { get; init; } = "";

    /// <summary>The note for health is written again now and then, because a program that agrees removes it.</summary>
    public bool IsTimeForNote() =>
        Environment.TickCount64 is var now && Volatile.Read(ref _noteAt) is var due && now >= due
        && Interlocked.CompareExchange(ref _noteAt, now + NoteMilliseconds, due) == due;
}
