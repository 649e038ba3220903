using System.Text;
using ShardedKv.Core.Collections;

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
    public (string Index, long EarlierPlace, string LaterId)? Duplicate { get; private set; }

    /// <returns>False if an earlier value has one of its unique fields.</returns>
    public bool TryAdd(long place, string id, IEnumerable<IndexFields> known)
    {
        var isFree = true;
        foreach (var (index, fields, _) in known.Where(one => one.Index.IsUnique))
        {
            foreach (var field in fields)
            {
                var fingerprint = IdTally.FingerprintOf([.. Encoding.UTF8.GetBytes(index.Name), 0, .. field.Span]);
                if (_places.TryGetValue(fingerprint, out var earlier))
                {
                    Duplicate ??= (index.Name, earlier, id);
                    isFree = false;
                }
                else if (_places.Count < FieldsMax)
                {
                    _places[fingerprint] = place;
                }
            }
        }

        return isFree;
    }
}
