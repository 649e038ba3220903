using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Single;

/// <summary>Which large values a backup names, and which of their rows it has. Without a cut, each shard is copied at a
/// moment of its own, so a value that is uploaded meanwhile can be in the backup while some of its parts are
/// not.</summary>
internal sealed class ObjectTally
{
    private readonly Dictionary<Guid, Seen> objects = [];

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Saw(ReadOnlySpan<BackupRow> rows)
    {
        foreach (ref readonly var row in rows)
        {
            if (ObjectKeys.IsPart(row.Key))
            {
                Of(ObjectKeys.IdOf(row.Key)).Parts.Add(ObjectKeys.NumberOf(row.Key));
            }
            else if (ObjectKeys.IsRecord(row.Key))
            {
                Of(ObjectKeys.IdOf(row.Key)).HasRecord = true;
            }
            else if (ObjectHead.Of(row.Value) is { } head)
            {
                // Its own bytes: a key that slices a block would keep the block.
                Of(head.Id).Head = (Key.Of(row.Key.Span.ToArray()), head.Parts);
            }
        }
    }

    /// <summary>Takes over what was seen of another shard.</summary>
    public void Add(ObjectTally other)
    {
        foreach (var (id, seen) in other.objects)
        {
            var sum = Of(id);
            sum.Parts.AddRange(seen.Parts);
            sum.HasRecord |= seen.HasRecord;
            sum.Head ??= seen.Head;
        }
    }

    /// <summary>Rows that were not seen, each with the key whose value needs it; in no order. The owner is null for
    /// the record of an unfinished upload: without it, nobody would delete those parts after a restore.</summary>
    public IEnumerable<(Key Row, Key? Owner)> Missing()
    {
        foreach (var (id, seen) in objects)
        {
            if (!seen.HasRecord)
            {
                yield return (ObjectKeys.Record(id), seen.Head?.Owner);
            }

            if (seen.Head is not var (owner, parts))
            {
                continue;
            }

            foreach (var number in Enumerable.Range(0, parts).Except(seen.Parts))
            {
                yield return (ObjectKeys.Part(id, number), owner);
            }
        }
    }

    private Seen Of(Guid id) => objects.TryGetValue(id, out var seen) ? seen : objects[id] = new Seen();

    private sealed class Seen
    {
        public List<int> Parts { get; } = [];

        public bool HasRecord { get; set; }

        public (Key Owner, int Parts)? Head { get; set; }
    }
}
