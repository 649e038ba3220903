using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>Builds a transaction that stores events and announces them in a partition's outbox.</summary>
/// <remarks>Unless it has a blob, all its keys are in one shard, so it takes a single log entry.</remarks>
/// <param name="writes">How many writes are expected.</param>
internal sealed class JournalTransaction(PartitionKeys partition, int writes = 1)
{
    private readonly List<Compare> _comparisons = new(writes);

    /// <summary>A head and a row for each write, the tip and an outbox row.</summary>
    private readonly List<KvRequest> _operations = new((2 * writes) + 2);

    private readonly HashSet<string> _ids = new(writes);
    private readonly long _stamp = Stamps.Next();
    private OutboxRow _outbox = new();
    private double _outboxLoad;

    /// <param name="head">The highest number that must be stored, or null if the ID must be new. It counts only for the
    /// first write of an ID in this transaction.</param>
    public void Add(PreparedWrite write, long? head)
    {
        var isNewId = ExpectHead(write.Entity, head);
        _operations.Add(new Put(write.Entity.Head, JournalKeys.BytesOf(write.Last)));
        foreach (var row in write.Rows)
        {
            row.Pointer.IsNewId = isNewId;
            isNewId = false;
            Announce(row.Pointer);
            Put(row.Key, row.Value, row.Blob);
        }
    }

    /// <summary>Registers a persistence ID that has no events.</summary>
    public void AddNewId(EntityKeys entity)
    {
        ExpectHead(entity, null);
        _operations.Add(new Put(entity.Head, JournalKeys.BytesOf(0)));
        Announce(new RowPointer { PersistenceId = entity.Id, IsNewId = true });
    }

    /// <param name="blob">The upload that the value refers to, if any.</param>
    public void Put(Key key, byte[] value, Key? blob)
    {
        _operations.Add(new Put(key, value));
        if (blob is { } uploaded)
        {
            var (isThere, keep) = Blobs.Commit(uploaded);
            _comparisons.Add(isThere);
            _operations.Add(keep);
        }
    }

    public void Delete(Key key) => _operations.Add(new Delete(key));

    /// <param name="write">Null adds nothing.</param>
    public void Also(KvRequest? write) => _operations.AddRange(write is null ? [] : [write]);

    public void Expect(Compare comparison) => _comparisons.Add(comparison);

    public Transaction Build()
    {
        if (_outbox.Pointers.Count > 0)
        {
            _operations.Add(new Put(partition.Tip, default));
            EndOutboxRow();
        }

        return new Transaction([.. _comparisons], [.. _operations], []);
    }

    /// <returns>Whether this transaction creates the ID with the coming row.</returns>
    private bool ExpectHead(EntityKeys entity, long? head)
    {
        if (!_ids.Add(entity.Id))
        {
            return false;
        }

        _comparisons.Add(new(entity.Head, head is { } number ? new IfValue(JournalKeys.BytesOf(number)) : new IfAbsent()));
        return head is null;
    }

    /// <remarks>Call it before the row is put. Each outbox row then follows exactly the rows that it announces, which
    /// the repair of the index after a restore relies on.</remarks>
    private void Announce(RowPointer pointer)
    {
        var load = OutboxLoad.Of(pointer);
        if (_outboxLoad > 0 && _outboxLoad + load > 1)
        {
            EndOutboxRow();
        }

        _outbox.Pointers.Add(pointer);
        _outboxLoad += load;
    }

    private void EndOutboxRow()
    {
        _outbox.Stamp = _stamp;
        _operations.Add(new Put(partition.OutboxRow(_stamp, Random.Shared.NextInt64()), _outbox.ToByteArray()));
        (_outbox, _outboxLoad) = (new OutboxRow(), 0);
    }
}
