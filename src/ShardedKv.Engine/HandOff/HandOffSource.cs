using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Integrity;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Answers what a target asks of a shard that this group has, or had. The source keeps no state of a copy: each answer comes from one snapshot
/// and a piece of the log, of any of its replicas. Only the one with the newest log should be asked, for the others may lack what the
/// question begins at; what they hold is committed all the same.</summary>
/// <remarks>Rejected: one snapshot for the whole copy, which ties it to one replica and holds that replica's disk space; and replaying the source's commands
/// at the target, which would need the source's configuration and time.</remarks>
internal static class HandOffSource
{
    /// <param name="at">The configuration of the snapshot's group.</param>
    /// <param name="hasLog">The group's log has every entry after the pull's Since.</param>
    public static HandOffMessage Answer(PullRows pull, ConfigNumber at, IStoreSnapshot snapshot, bool hasLog, int bytesMax)
    {
        if (Find(pull.Shard, pull.Number, at, snapshot, out var record) is { } refusal)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, refusal);
        }

        // Rows from before the first of them would lack changes that are asked for no more.
        if (snapshot.Applied.Index < pull.Since)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.NotReady);
        }

        // Without the changes since the first of them these rows are worth nothing: better said now than when all are there.
        var isFrozen = record!.State == ShardState.Frozen && pull.Since >= record.FrozenAt;
        if (!hasLog && !isFrozen)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.Compacted);
        }

        var prefix = StoreKeys.ShardPrefix(KeyspaceId.Default, pull.Shard, record.Generation);

        // The first key behind a key is the same with a zero.
        byte[] first = pull.After.IsEmpty ? prefix : [.. prefix, .. pull.After.Span, 0];
        var chunk = new Chunk(
            pull.IsBulk ? (int)((long)bytesMax * HandOffBounds.BulkChunkBytesMax / HandOffBounds.ChunkBytesMax) : bytesMax);
        foreach (var (begin, end) in new[] { (prefix, StoreKeys.Join(prefix, StoreKeys.ValuesEnd)), (StoreKeys.Join(prefix, StoreKeys.TransactionsFirst), StoreKeys.Join(prefix, StoreKeys.ChangesFirst)) })
        {
            var from = first.AsSpan().SequenceCompareTo(begin) > 0 ? first : begin;
            if (from.AsSpan().SequenceCompareTo(end) < 0)
            {
                chunk.Add(prefix, snapshot.Scan(from, end));
            }
        }

        chunk.Add(prefix, ChangesAfter(pull.After, default, record, pull.Shard, snapshot));

        return new PulledRows(pull.Shard, pull.Number, pull.Since, pull.After, snapshot.Applied.Index, chunk.Rows(), chunk.IsEnd);
    }

    /// <param name="view">Of the snapshot's group.</param>
    /// <param name="log">The group's entries from the one after the pull's Since on, without gap, as many as there are or a bound allows; null: the
    /// log begins later. None is needed that the snapshot has not applied.</param>
    public static HandOffMessage Answer(PullChanges pull, Ownership view, IStoreSnapshot snapshot, IReadOnlyList<Entry>? log, int bytesMax)
    {
        if (Find(pull.Shard, pull.Number, view.Number, snapshot, out var record) is { } refusal)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, refusal);
        }

        if (snapshot.Applied.Index < pull.Since || snapshot.Applied.Index < pull.Until)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.NotReady);
        }

        // Nothing has changed since the freeze, however much was logged.
        var isFrozen = record!.State == ShardState.Frozen;
        if (isFrozen && pull.Since >= record.FrozenAt)
        {
            return Changes(pull, pull.Since, new Chunk(bytesMax), record, snapshot);
        }

        if (log is null)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.Compacted);
        }

        var last = pull.Until == LogIndex.Zero ? snapshot.Applied.Index : pull.Until;
        Entry[] entries = [.. log.TakeWhile(entry => entry.Index <= last)];
        var until = entries.Length == 0 ? pull.Since : entries[^1].Index;
        if (pull.Until != LogIndex.Zero && until != pull.Until)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.NotReady);
        }

        var chunk = new Chunk(bytesMax);
        var prefix = StoreKeys.ShardPrefix(KeyspaceId.Default, pull.Shard, record.Generation);
        foreach (var key in TouchedRows.Of(entries, pull.Shard, record.Range, view.Limits.Hashing))
        {
            if (key.AsSpan().SequenceCompareTo(pull.After.Span) <= 0)
            {
                continue;
            }

            var row = snapshot.TryGet(StoreKeys.Join(prefix, key), out var there) ? there : (ReadOnlyMemory<byte>?)null;
            if (!chunk.TryAdd(new StagedRow(key, row)))
            {
                break;
            }
        }

        chunk.Add(prefix, ChangesAfter(pull.After, pull.Changed, record, pull.Shard, snapshot));
        return Changes(pull, until, chunk, record, snapshot);
    }

    /// <summary>The part of the log that one answer looks through. A round that has begun keeps its end, which a leader
    /// of an earlier version may have chosen.</summary>
    public static ImmutableArray<Entry> RoundOf(PullChanges pull, ImmutableArray<Entry> log) =>
        pull.Until == LogIndex.Zero && log.Length > HandOffBounds.RoundEntriesMax
            ? log[..HandOffBounds.RoundEntriesMax]
            : log;

    private static PulledChanges Changes(PullChanges pull, LogIndex until, Chunk chunk, ShardRecord record, IStoreSnapshot snapshot)
    {
        var isWhole = record.State == ShardState.Frozen && until >= record.FrozenAt && chunk.IsEnd;
        return new PulledChanges(
            pull.Shard, pull.Number, pull.Since, until, pull.After, snapshot.Applied.Index, chunk.Rows(),
            SessionsFrom(pull.Shard, record.Generation, snapshot), chunk.IsEnd, isWhole ? ManifestOf(pull.Shard, record, snapshot) : null);
    }

    private static HandOffManifest ManifestOf(ShardId shard, ShardRecord record, IStoreSnapshot snapshot) => new(
        StateHashes.Of(new StateSection(KeyspaceId.Default, shard, record.Generation), snapshot),
        record.Revision,
        GroupRecord.LoadLogTime(snapshot).After(record.TimeOffset),
        record.Restored,
        record.Range)
    { ChangesUntil = record.Changes?.Until, ChangesOmitParts = record.Changes is { OmitsParts: true } };

    /// <summary>What the shard tells watchers and the copy lacks.</summary>
    /// <param name="after">The row behind which a part begins.</param>
    /// <param name="changed">The last change that the copy has.</param>
    private static IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> ChangesAfter(
        ReadOnlyMemory<byte> after, Revision changed, ShardRecord record, ShardId shard, IStoreSnapshot snapshot)
    {
        var prefix = StoreKeys.ChangesPrefix(KeyspaceId.Default, shard, record.Generation);
        var copied = StoreKeys.ChangesOf(after.Span) is { } last && last > changed ? last : changed;
        return snapshot.Scan(StoreKeys.Changes(prefix, copied.Next()), StoreKeys.EndOf(prefix));
    }

    private static ReadOnlyMemory<byte> SessionsFrom(ShardId shard, ConfigNumber generation, IStoreSnapshot snapshot)
    {
        var prefix = StoreKeys.SessionPrefix(KeyspaceId.Default, shard, generation);
        var answers = StoreKeys.AnswerPrefix(prefix);
        var oldest = snapshot.Scan(prefix, answers).Take(1)
            .Concat(snapshot.Scan(answers, StoreKeys.EndOf(prefix)).Take(1))
            .Min(row => (SessionKey?)StoreKeys.SessionOf(row.Key.Span));
        return oldest is { } key ? StoreKeys.SessionRow(key) : StoreKeys.SessionsEnd;
    }

    /// <returns>Null: <paramref name="record"/> is the generation that the configuration ends, or that it will end.</returns>
    private static PullRefusal? Find(ShardId shard, ConfigNumber number, ConfigNumber at, IStoreSnapshot snapshot, out ShardRecord? record)
    {
        ShardRecord[] records = [.. ShardGenerations.RecordsOf(shard, snapshot)];
        record = at >= number
            ? records.FirstOrDefault(generation => generation.LostAt == number)
            : records.LastOrDefault(generation => generation.LostAt is null && generation.Generation <= at);
        if (at.Next() < number)
        {
            // Which of its generations that configuration ends is not known yet.
            return PullRefusal.NotReady;
        }

        return record?.State switch
        {
            null => PullRefusal.NotHere,
            ShardState.Staging => PullRefusal.NotReady,
            _ => null,
        };
    }

    /// <summary>Rows of one answer.</summary>
    private sealed class Chunk(int bytesMax)
    {
        private readonly ImmutableArray<StagedRow>.Builder rows = ImmutableArray.CreateBuilder<StagedRow>();
        private int bytes;

        /// <summary>All rows that there are found room.</summary>
        public bool IsEnd { get; private set; } = true;

        /// <summary>As many as there is room for; none, once a row has found none.</summary>
        /// <param name="prefix">Of their keys.</param>
        public void Add(byte[] prefix, IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> stored)
        {
            if (IsEnd)
            {
                _ = stored.All(row => TryAdd(new StagedRow(row.Key[prefix.Length..], row.Value)));
            }
        }

        public bool TryAdd(StagedRow row)
        {
            var size = row.SizeInList;
            if (rows.Count > 0 && bytes + size > bytesMax)
            {
                IsEnd = false;
                return false;
            }

            bytes += size;
            rows.Add(row);
            return true;
        }

        public ImmutableArray<StagedRow> Rows() => rows.ToImmutable();
    }
}
