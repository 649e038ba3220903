using System.Buffers;
using System.Runtime.InteropServices;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>A change of a collection's value. Both states are stored values without their payloads, or null if there
/// is no value.</summary>
internal readonly record struct ValueChange(
    ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Before, ReadOnlyMemory<byte>? After);

/// <summary>The latest changes of the collections' values in one shard, by which <see cref="ReadCheck"/> tells whether
/// a transaction's lookup would still give its result. The applying thread adds them, and any thread reads them.
/// </summary>
/// <remarks>Reading again could not tell that, because a value may have come and gone meanwhile. The changes are kept
/// only in memory. If some are missing, for example after a restart or a move, the transaction is repeated.</remarks>
/// <param name="revision">The shard's present revision.</param>
internal sealed class RecentValues(RoutingRange range, Revision revision)
{
    /// <summary>All shards of a cluster share this by their ranges.</summary>
    private const long BytesOfAllShards = 16 << 20;

    private const int HalfBytesMin = 1 << 10;

    private readonly Lock _gate = new();

    private readonly int _halfBytes =
        (int)Math.Max(HalfBytesMin, BytesOfAllShards / 2 * (range.End - range.First) / RoutingRange.EndMax);

    /// <summary>The rows that the current log entry has changed.</summary>
    private readonly List<ValueChange> _added = [];

    private ArrayBufferWriter<byte> _older = new();
    private ArrayBufferWriter<byte> _newer = new();

    /// <summary>All changes after this revision are kept.</summary>
    private Revision _completeAfter = revision;

    private bool _hasGap;

    /// <summary>The number of changes in the current entry. Setting a lower one undoes the later changes.</summary>
    public int Added { get => _added.Count; set => _added.RemoveRange(value, _added.Count - value); }

    /// <param name="before">A row as <see cref="ValueRow"/> encodes it, or null.</param>
    /// <param name="after">The same.</param>
    public void Add(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? before, ReadOnlyMemory<byte>? after) =>
        _added.Add(new(key, before, after));

    /// <summary>The current entry changes values that it does not add here.</summary>
    public void AddUnknown() => _hasGap = true;

    /// <summary>Publishes the entry's changes. It must come before readers can see them in the store.</summary>
    /// <param name="newest">The shard's revision after the entry.</param>
    public void Flush(Revision newest)
    {
        if (_added.Count == 0 && !_hasGap)
        {
            return;
        }

        lock (_gate)
        {
            foreach (var (key, before, after) in _added)
            {
                Append(newest, key.Span, EntriesOf(before), EntriesOf(after));
            }

            (_completeAfter, _hasGap) = (_hasGap ? newest : _completeAfter, false);
        }

        _added.Clear();

        static ReadOnlyMemory<byte>? EntriesOf(ReadOnlyMemory<byte>? row) =>
            row is { } there ? StoredValue.WithoutPayload(ValueRow.ValueOf(there)) : default(ReadOnlyMemory<byte>?);
    }

    /// <summary>The changes of the keys with a prefix that have come after a revision.</summary>
    /// <returns>Null if they are not all known.</returns>
    public List<ValueChange>? After(Revision since, ReadOnlySpan<byte> prefix)
    {
        List<ValueChange> changes = [];
        lock (_gate)
        {
            foreach (var half in (ReadOnlySpan<ArrayBufferWriter<byte>>)[_newer, _older])
            {
                var rest = half.WrittenSpan;
                while (!rest.IsEmpty && EndOf(rest) is var end && end.Revision > since.Value)
                {
                    var record = rest[^end.RecordBytes..];
                    rest = rest[..^end.RecordBytes];
                    if (record[..end.KeyBytes].StartsWith(prefix))
                    {
                        changes.Add(end.ChangeIn(record.ToArray()));
                    }
                }
            }

            return since >= _completeAfter ? changes : null;
        }
    }

    private static RecordEnd EndOf(ReadOnlySpan<byte> records) =>
        MemoryMarshal.Read<RecordEnd>(records[^RecordEnd.Bytes..]);

    private void Append(Revision at, ReadOnlySpan<byte> key, ReadOnlyMemory<byte>? before, ReadOnlyMemory<byte>? after)
    {
        var end = new RecordEnd(at.Value, key.Length, before?.Length ?? -1, after?.Length ?? -1);
        if (end.RecordBytes > _halfBytes)
        {
            _hasGap = true;
            return;
        }

        if (_newer.WrittenCount + end.RecordBytes > _halfBytes)
        {
            var dropped = _older.WrittenCount > 0 ? EndOf(_older.WrittenSpan).Revision : 0;
            (_older, _newer, _completeAfter) = (_newer, _older, new(Math.Max(dropped, _completeAfter.Value)));
            _newer.ResetWrittenCount();
        }

        _newer.Write(key);
        _newer.Write(before.GetValueOrDefault().Span);
        _newer.Write(after.GetValueOrDefault().Span);
        _newer.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<RecordEnd>(in end)));
    }

    /// <summary>It follows the key and the two states, so that the records can be read from the newest. A length of -1
    /// stands for no value.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = sizeof(int))]
    private readonly record struct RecordEnd(long Revision, int KeyBytes, int BeforeBytes, int AfterBytes)
    {
        public const int Bytes = sizeof(long) + (3 * sizeof(int));

        public int RecordBytes => KeyBytes + Math.Max(0, BeforeBytes) + Math.Max(0, AfterBytes) + Bytes;

        public ValueChange ChangeIn(ReadOnlyMemory<byte> record) => new(
            record[..KeyBytes],
            BeforeBytes < 0 ? default(ReadOnlyMemory<byte>?) : record.Slice(KeyBytes, BeforeBytes),
            AfterBytes < 0 ? default(ReadOnlyMemory<byte>?) : record[^(AfterBytes + Bytes)..^Bytes]);
    }
}
