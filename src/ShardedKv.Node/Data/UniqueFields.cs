using ShardedKv.Core.Keys;

namespace ShardedKv.Node.Data;

/// <summary>Finds two values of one export that have the same field in a unique index, before any is stored.</summary>
internal sealed class UniqueFields
{
    /// <summary>Each takes about 30 bytes. A duplicate among further fields is refused when it is put.</summary>
    private const int FieldsMax = 2_000_000;

    private readonly Dictionary<ulong, long> _places = [];

    public long Count => _places.Count;

    /// <summary>The first duplicate: the place of the earlier value in the export, and the ID of the later one.
    /// </summary>
    public (Key Entry, long EarlierPlace, string LaterId)? Duplicate { get; private set; }

    /// <param name="entries">Its global entries in unique indexes.</param>
    /// <returns>False if an earlier value has one of them.</returns>
    public bool TryAdd(long place, string id, IEnumerable<Key> entries)
    {
        var isFree = true;
        foreach (var entry in entries)
        {
            var fingerprint = IdTally.FingerprintOf(entry.Span);
            if (_places.TryGetValue(fingerprint, out var earlier))
            {
                Duplicate ??= (entry, earlier, id);
                isFree = false;
            }
            else if (_places.Count < FieldsMax)
            {
                _places[fingerprint] = place;
            }
        }

        return isFree;
    }
}
