using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Simulation.Entities;

/// <summary>Checks the rows that the shards derive: the heads, and the outbox that the journal's index is made from.
/// </summary>
internal static class StoredEntities
{
    private const int PointersField = 2;

    public static Key OutboxOf(Entity entity) => Key.Of(entity.Partition.Of(PersistenceKeys.Watchable, 'o', []));

    /// <param name="isFinal">The rows are only the outbox, and were read after everything else. Otherwise they are a
    /// whole backup.</param>
    public static void Check(Entity[] entities, List<(Key Key, ReadOnlyMemory<byte> Value)> rows, bool isFinal)
    {
        foreach (var entity in entities)
        {
            var announced = Under(OutboxOf(entity))
                .SelectMany(row => WireReader.ReadAll(row, PointersField, Entity.NameIn, int.MaxValue)).ToList();
            var events = isFinal
                ? entity.Model.Rows.FindAll(row => row is { KnownAt: not null, IsSnapshot: false })
                : [.. Under(Key.Of(entity.Partition.Events(entity.Id)))
                    .Select(row => entity.Model.Rows.Single(one => one.Name == Entity.NameIn(row)))];
            foreach (var row in entity.Model.Rows)
            {
                var times = announced.Count(name => name == row.Name);
                entity.Model.Must(
                    events.Contains(row) ? times == 1 : times <= (row.HasFailed || row.IsSnapshot ? 0 : 1),
                    $"{row} is announced {times} times");
            }

            if (!isFinal)
            {
                var head = EntityHead.Decode(rows.Find(row => row.Key == entity.Head).Value.Span);
                var last = events.MaxBy(row => row.Number);
                entity.Model.Must(
                    (head?.Highest ?? 0) == (last?.Number ?? 0) && (last?.Line ?? []).SequenceEqual(events),
                    $"a backup has the head {head} and the events {string.Join(", ", events)}");
            }
        }

        IEnumerable<ReadOnlyMemory<byte>> Under(Key prefix) =>
            rows.Where(row => row.Key.Span.StartsWith(prefix.Span)).Select(row => row.Value);
    }
}
