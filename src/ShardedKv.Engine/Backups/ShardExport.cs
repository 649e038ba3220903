using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Backups;

/// <summary>Exports a shard's keys and values from one snapshot of its group's store. Sessions are left out, because
/// they are short-lived and belong to the regions of this cluster.</summary>
internal sealed class ShardExport
{
    private const long SummaryBytesPerBlock = 16L << 20;

    private readonly byte[] valuePrefix;
    private readonly LogTime time;
    private readonly IStoreSnapshot snapshot;
    private readonly StoreBatch? later;

    /// <param name="time">The shard's time in the snapshot.</param>
    /// <param name="later">Writes that the export shows although the snapshot lacks them.</param>
    internal ShardExport(
        BackupHeader header, byte[] valuePrefix, LogTime time, IStoreSnapshot snapshot, StoreBatch? later = null)
    {
        this.later = later;
        this.time = time;
        Header = header;
        this.valuePrefix = valuePrefix;
        this.snapshot = snapshot;
    }

    public BackupHeader Header { get; }

    /// <summary>The hash that the store keeps of all of the shard's data; null if it does not describe these rows.
    /// </summary>
    internal ulong? StateHash { get; init; }

    /// <summary>The shard's time, from which the rows' times to live count.</summary>
    internal LogTime Time => time;

    /// <summary>The prefix of the stored keys of all exported rows.</summary>
    internal byte[] ValuePrefix => valuePrefix;

    /// <summary>Lists the rows in key order. The sequence is lazy, and is valid only until the snapshot is disposed. An
    /// expired key is included until the log has removed it, so that the shard's revision determines the set of
    /// rows.</summary>
    public IEnumerable<BackupRow> Rows() =>
        (later is null ? snapshot.Scan(valuePrefix, StoreKeys.EndOf(valuePrefix)) : StoredRows(later)).Select(stored =>
            new BackupRow(
                Key.Of(stored.Key[valuePrefix.Length..]), ValueRow.RevisionOf(stored.Value),
                ValueRow.ValueOf(stored.Value))
            {
                ExpiresIn = ValueRow.ExpiryOf(stored.Value) is { } at
                    ? TimeSpan.FromMilliseconds(Math.Max(1, at.UnixMilliseconds - time.UnixMilliseconds))
                    : null,
            });

    /// <summary>Encodes the whole export as it is sent and stored: the file mark first, and then one block at a time.
    /// The sequence is lazy, like <see cref="Rows"/>.</summary>
    public IEnumerable<byte[]> Pieces() => Pieces(Header, Rows());

    /// <summary>Like <see cref="Pieces()"/>, without the rows. They are still read, and the trailer has their sum.
    /// Empty blocks show the reader that the work goes on.</summary>
    /// <remarks>An export with later writes gives all its rows instead, which a reader of summaries accepts too.
    /// </remarks>
    internal IEnumerable<byte[]> Summary() => later is null ? SummaryOfSnapshot() : Pieces();

    private IEnumerable<byte[]> SummaryOfSnapshot()
    {
        yield return BackupBlock.FileMark.ToArray();
        yield return new BackupBlock(BackupBlockKind.Header, Header.Encode()).Encode();
        var summary = new Summing(valuePrefix);
        while (!IVisitsRows.Visit(snapshot, summary.Next, StoreKeys.EndOf(valuePrefix), summary.Add))
        {
            yield return new BackupBlock(BackupBlockKind.Rows, default).Encode();
        }

        yield return new BackupBlock(BackupBlockKind.Trailer, BackupTrailer.Encode(summary.Sum)).Encode();
    }

    internal static IEnumerable<byte[]> Pieces(BackupHeader header, IEnumerable<BackupRow> rows)
    {
        yield return BackupBlock.FileMark.ToArray();
        yield return new BackupBlock(BackupBlockKind.Header, header.Encode()).Encode();
        var sum = default(BackupSum);
        var block = new List<BackupRow>();
        var size = 0;
        foreach (var row in rows)
        {
            var added = WireWriter.SizeOfMessage(row.Size);
            if (block.Count > 0 && size + added > BackupBlock.PayloadBytes)
            {
                yield return Encode(block, size);
                block.Clear();
                size = 0;
            }

            block.Add(row);
            size += added;
            sum = sum.With(row);
        }

        if (block.Count > 0)
        {
            yield return Encode(block, size);
        }

        yield return new BackupBlock(BackupBlockKind.Trailer, BackupTrailer.Encode(sum)).Encode();
    }

    /// <summary>Merges the later writes into the snapshot's rows.</summary>
    private IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> StoredRows(StoreBatch writes)
    {
        var changes = new SortedDictionary<byte[], ReadOnlyMemory<byte>?>(StoreKeyComparer.Instance);
        foreach (var write in writes)
        {
            if (write.Key.AsSpan().StartsWith(valuePrefix))
            {
                changes[write.Key] = write.Value;
            }
        }

        using var stored = snapshot.Scan(valuePrefix, StoreKeys.EndOf(valuePrefix)).GetEnumerator();
        var hasRow = stored.MoveNext();
        foreach (var (key, value) in changes)
        {
            while (hasRow && stored.Current.Key.Span.SequenceCompareTo(key) is <= 0 and var order)
            {
                if (order < 0)
                {
                    yield return stored.Current;
                }

                hasRow = stored.MoveNext();
            }

            if (value is { } row)
            {
                yield return new(key, row);
            }
        }

        for (; hasRow; hasRow = stored.MoveNext())
        {
            yield return stored.Current;
        }
    }

    private static byte[] Encode(List<BackupRow> rows, int size)
    {
        var payload = new byte[size];
        var writer = new WireWriter(payload);
        foreach (var row in rows)
        {
            writer.Message(1, row.Size);
            row.Write(ref writer);
        }

        return new BackupBlock(BackupBlockKind.Rows, payload).Encode();
    }

    /// <summary>Sums stored rows, and stops after each <see cref="SummaryBytesPerBlock"/> of them.</summary>
    private sealed class Summing(byte[] valuePrefix)
    {
        private readonly int prefixBytes = valuePrefix.Length;
        private long bytes;

        public BackupSum Sum { get; private set; }

        /// <summary>The stored key from which to go on.</summary>
        public byte[] Next { get; private set; } = valuePrefix;

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public bool Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
        {
            var expires = ValueRow.ExpiryIn(row) is not null;
            Sum = Sum.WithRow(key[prefixBytes..], ValueRow.RevisionIn(row), ValueRow.ValueIn(row), expires);
            if ((bytes += key.Length + row.Length) < SummaryBytesPerBlock)
            {
                return true;
            }

            (bytes, Next) = (0, [.. key, 0]);
            return false;
        }
    }
}
