using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Backups.Points;

/// <summary>How a shard is divided into layers, and put together again. All rows come in the order of their keys.
/// </summary>
/// <remarks>Changes are found by comparing the shard with its last backup. The history that shards keep for watches
/// would save that scan, but it slows all writes down, has gaps, and cannot repair a backup that went wrong.</remarks>
internal static class Layers
{
    /// <summary>A restore reads this many files of a shard side by side, at most.</summary>
    public const int CountMax = 16;

    /// <summary>Chooses the layers that the next one is put on. It replaces the others.</summary>
    /// <returns>No layers if a full copy is due.</returns>
    public static ImmutableArray<Layer> BaseOfNext(ImmutableArray<Layer> layers)
    {
        if (layers.IsEmpty || IsOutweighed(0))
        {
            return [];
        }

        if (layers.Length < CountMax)
        {
            return layers;
        }

        // Layers of a similar size are replaced together, so a change is written only a few times between full copies.
        return layers[..Enumerable.Range(1, CountMax - 1).FirstOrDefault(IsOutweighed, CountMax - 2)];

        bool IsOutweighed(int index) => layers[index].RowsBytes <= layers.Skip(index + 1).Sum(next => next.RowsBytes);
    }

    /// <param name="layers">The oldest first.</param>
    /// <returns>The newest row of each key that exists.</returns>
    public static IEnumerable<LayerRow> Merge(IEnumerable<IEnumerable<LayerRow>> layers)
    {
        var readers = layers.Reverse().Select(layer => layer.GetEnumerator()).ToArray();
        var next = new PriorityQueue<int, (Key Key, int Age)>();
        try
        {
            for (var age = 0; age < readers.Length; age++)
            {
                Advance(age);
            }

            Key? last = null;
            while (next.TryDequeue(out var age, out _))
            {
                var row = readers[age].Current;
                if (row.Key != last && !row.IsDeleted)
                {
                    yield return row;
                }

                last = row.Key;
                Advance(age);
            }
        }
        finally
        {
            Array.ForEach(readers, reader => reader.Dispose());
        }

        void Advance(int age)
        {
            if (readers[age].MoveNext())
            {
                next.Enqueue(age, (readers[age].Current.Key, age));
            }
        }
    }

    /// <param name="before">The fingerprints of an earlier state.</param>
    /// <returns>The layer that turns that state into <paramref name="now"/>.</returns>
    public static IEnumerable<LayerRow> Changes(IEnumerable<LayerRow> before, IEnumerable<LayerRow> now)
    {
        using var old = before.GetEnumerator();
        var hasOld = old.MoveNext();
        foreach (var row in now)
        {
            for (; hasOld && old.Current.Key < row.Key; hasOld = old.MoveNext())
            {
                yield return LayerRow.Deletion(old.Current.Key);
            }

            var existed = hasOld && old.Current.Key == row.Key;
            if (!existed || !row.Matches(old.Current))
            {
                yield return row;
            }

            hasOld = existed ? old.MoveNext() : hasOld;
        }

        for (; hasOld; hasOld = old.MoveNext())
        {
            yield return LayerRow.Deletion(old.Current.Key);
        }
    }
}
