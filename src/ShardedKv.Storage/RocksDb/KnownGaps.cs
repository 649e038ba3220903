using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Remembers gaps between the rows of the database as one flush has left it, so that keys in them are known to
/// be missing. The class is thread-safe.</summary>
/// <remarks>Every write looks up the row that it replaces. A lookup of a missing key searches every file, which costs
/// more than writing the row, and events, queues and sorted loads keep writing into the same few gaps. To find where a
/// gap ends takes a seek, so most seeks have to be earned by the lookups that earlier ones have saved.</remarks>
internal sealed class KnownGaps(KeyRanges inherited)
{
    public const int GapsMax = 1_024;
    public const int FreeSeeks = 16;

    /// <summary>A seek takes about as long as this many lookups.</summary>
    public const int LookupsPerSeek = 48;

    /// <summary>Lookups that nothing saves are slowed by one part in this many.</summary>
    public const int WastedShare = 64;

    private const int LookupsBetweenSeeks = 7;

    private readonly Lock gate = new();
    private volatile KeyRanges gaps = inherited;
    private long savedLookups;
    private long lookups;
    private long seeks;

    private bool MaySeek => gaps.All.Count < GapsMax
        && seeks < FreeSeeks + ((savedLookups + (lookups / WastedShare)) / LookupsPerSeek);

    /// <summary>Removes keys that are known to be missing from those that are about to be looked up. It never waits for
    /// another thread's seek.</summary>
    /// <param name="firstFrom">As <see cref="RocksReader.FirstFrom(byte[])"/>.</param>
    public void Sift(List<byte[]> keys, Func<byte[], byte[]> firstFrom)
    {
        if (keys.Count == 0 || !gate.TryEnter())
        {
            return;
        }

        try
        {
            keys.RemoveAll(key => IsMissing(key, firstFrom));
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>What is known once a table is flushed. Of a gap that gets rows, the part behind the last of them
    /// remains. The other gaps are no longer in use.</summary>
    public KnownGaps After(Memtable table)
    {
        List<StoreRange> left = [];
        foreach (var gap in gaps.All.Where(gap => !table.Runs.Overlap(gap)))
        {
            uint[]? path = null;
            if (table.SeekBelow(gap.End, ref path) is { } last && gap.Contains(last.Key)
                && (byte[])[.. last.Key, 0] is var behind && gap.Contains(behind))
            {
                left.Add(gap with { First = behind });
            }
        }

        return new(KeyRanges.None.With(left));
    }

    private bool IsMissing(byte[] key, Func<byte[], byte[]> firstFrom)
    {
        if (gaps.Containing(key) is not null)
        {
            savedLookups++;
            return true;
        }

        if (++lookups % LookupsBetweenSeeks == 0 && MaySeek)
        {
            seeks++;
            var gap = new StoreRange([.. key], firstFrom(key));
            gaps = gap.Contains(key) ? gaps.Including(gap) : gaps;
        }

        return false;
    }
}
