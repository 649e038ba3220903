using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Answers a target's requests for the rows and changes of a shard that this group serves or has
/// frozen.</summary>
/// <remarks>
/// <para>This class keeps no state about a copy. Each answer comes from one snapshot and a part of the log, and any
/// replica could give it, because both hold only committed data. Targets should still ask the replica with the newest
/// log, since the others may not have reached the requested position.</para>
/// <para>One snapshot for the whole copy was rejected, because it would tie the copy to one replica and hold that
/// replica's disk space. Replaying the source's commands in the target would need the source's configuration and
/// time.</para>
/// </remarks>
internal static class HandOffSource
{
    /// <summary>Answers a request for rows with the next piece, or refuses it.</summary>
    /// <param name="at">The number of the group's configuration in the snapshot.</param>
    /// <param name="hasLog">Whether the group's log still has every entry after the request's Since.</param>
    public static HandOffMessage Answer(
        PullRows pull, ConfigNumber at, IStoreSnapshot snapshot, bool hasLog, int bytesMax)
    {
        if (Find(pull.Shard, pull.Number, at, snapshot, out var record) is { } refusal)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, refusal);
        }

        // A snapshot older than Since would lack changes that the target will never request again.
        if (snapshot.Applied.Index < pull.Since)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.NotReady);
        }

        // These rows are useless without the changes after Since, so refuse now and not after all rows are copied.
        var isFrozen = record!.State == ShardState.Frozen && pull.Since >= record.FrozenAt;
        if (!hasLog && !isFrozen)
        {
            return new PullRefused(pull.Shard, pull.Number, pull.Since, PullRefusal.Compacted);
        }

        var prefix = StoreKeys.ShardPrefix(KeyspaceId.Default, pull.Shard, record.Generation);

        // The smallest key after a given key is that key with a zero byte appended.
        byte[] first = pull.After.IsEmpty ? prefix : [.. prefix, .. pull.After.Span, 0];
        var chunk = new Chunk(
            pull.IsBulk
                ? (int)((long)bytesMax * HandOffBounds.BulkChunkBytesMax / HandOffBounds.ChunkBytesMax)
                : bytesMax);
        foreach (var (begin, end) in new[]
        {
            (prefix, StoreKeys.Join(prefix, StoreKeys.ValuesEnd)),
            (StoreKeys.Join(prefix, StoreKeys.TransactionsFirst), StoreKeys.Join(prefix, StoreKeys.ChangesFirst))
        })
        {
            var from = first.AsSpan().SequenceCompareTo(begin) > 0 ? first : begin;
            chunk.Add(snapshot, (from, end));
        }

        chunk.Add(snapshot, ChangesAfter(pull.After, default, record, pull.Shard));

        return new PulledRows(
            pull.Shard, pull.Number, pull.Since, pull.After, snapshot.Applied.Index, [], chunk.IsEnd)
        {
            Packed = chunk.Finish(),
            Slowdown = pull.Slowdown,
        };
    }

    /// <summary>Answers a request for changes with the next piece of a round, or refuses it.</summary>
    /// <param name="view">The group's ownership of shards in the snapshot.</param>
    /// <param name="log">The consecutive entries that follow the request's Since, as many as exist or a limit allows.
    /// Null if the log has been compacted beyond Since. Entries that the snapshot has not applied are not
    /// needed.</param>
    public static HandOffMessage Answer(
        PullChanges pull, Ownership view, IStoreSnapshot snapshot, IReadOnlyList<Entry>? log, int bytesMax)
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

            var isThere = snapshot.TryGet(StoreKeys.Join(prefix, key), out var row);
            if (!chunk.TryAdd(key, isThere ? row.Span : default, isDeleted: !isThere))
            {
                break;
            }
        }

        chunk.Add(snapshot, ChangesAfter(pull.After, pull.Changed, record, pull.Shard));
        return Changes(pull, until, chunk, record, snapshot);
    }

    /// <summary>Limits the part of the log that one answer scans. A round that has begun keeps its end.</summary>
    public static ImmutableArray<Entry> RoundOf(PullChanges pull, ImmutableArray<Entry> log) =>
        pull.Until == LogIndex.Zero && log.Length > HandOffBounds.RoundEntriesMax
            ? log[..HandOffBounds.RoundEntriesMax]
            : log;

    private static PulledChanges Changes(
        PullChanges pull, LogIndex until, Chunk chunk, ShardRecord record, IStoreSnapshot snapshot)
    {
        var isWhole = record.State == ShardState.Frozen && until >= record.FrozenAt && chunk.IsEnd;
        return new PulledChanges(
            pull.Shard, pull.Number, pull.Since, until, pull.After, snapshot.Applied.Index, [],
            SessionsFrom(pull.Shard, record.Generation, snapshot), chunk.IsEnd,
            isWhole ? ManifestOf(pull.Shard, record, snapshot) : null)
        { Packed = chunk.Finish() };
    }

    private static HandOffManifest ManifestOf(ShardId shard, ShardRecord record, IStoreSnapshot snapshot) => new(
        StateHashes.Of(new StateSection(KeyspaceId.Default, shard, record.Generation), snapshot),
        record.Revision,
        GroupRecord.LoadLogTime(snapshot).After(record.TimeOffset),
        record.Restored,
        record.Range)
    {
        ChangesUntil = record.Changes?.Until,
        ChangesOmitParts = record.Changes is { OmitsParts: true },
        RewoundAt = record.RewoundAt,
    };

    /// <summary>Returns the range of the watchers' change history that the copy lacks.</summary>
    /// <param name="after">The key after which the requested piece begins.</param>
    /// <param name="changed">The revision of the last change that the copy has.</param>
    private static (byte[] First, byte[] End) ChangesAfter(
        ReadOnlyMemory<byte> after, Revision changed, ShardRecord record, ShardId shard)
    {
        var prefix = StoreKeys.ChangesPrefix(KeyspaceId.Default, shard, record.Generation);
        var copied = StoreKeys.ChangesOf(after.Span) is { } last && last > changed ? last : changed;
        return (StoreKeys.Changes(prefix, copied.Next()), StoreKeys.EndOf(prefix));
    }

    /// <summary>Returns the key of the shard's oldest session, counting those that have only a stored answer, or the
    /// end of the sessions if there is none.</summary>
    private static ReadOnlyMemory<byte> SessionsFrom(ShardId shard, ConfigNumber generation, IStoreSnapshot snapshot)
    {
        var prefix = StoreKeys.SessionPrefix(KeyspaceId.Default, shard, generation);
        var answers = StoreKeys.AnswerPrefix(prefix);
        var oldest = snapshot.Scan(prefix, answers).Take(1)
            .Concat(snapshot.Scan(answers, StoreKeys.EndOf(prefix)).Take(1))
            .Min(row => (SessionKey?)StoreKeys.SessionOf(row.Key.Span));
        return oldest is { } key ? StoreKeys.SessionRow(key) : StoreKeys.SessionsEnd;
    }

    /// <summary>Finds the generation that configuration <paramref name="number"/> has taken, or will take, from this
    /// group.</summary>
    /// <returns>Null if <paramref name="record"/> is that generation, and otherwise the reason to refuse the
    /// request.</returns>
    private static PullRefusal? Find(
        ShardId shard, ConfigNumber number, ConfigNumber at, IStoreSnapshot snapshot, out ShardRecord? record)
    {
        ShardRecord[] records = [.. ShardGenerations.RecordsOf(shard, snapshot)];
        record = at >= number
            ? records.FirstOrDefault(generation => generation.LostAt == number)
            : records.LastOrDefault(generation => generation.LostAt is null && generation.Generation <= at);
        if (at.Next() < number)
        {
            // The group is too far behind to know which generation that configuration will take.
            return PullRefusal.NotReady;
        }

        return record?.State switch
        {
            null => PullRefusal.NotHere,
            ShardState.Staging => PullRefusal.NotReady,
            _ => null,
        };
    }

    /// <summary>Collects the rows of one answer up to a size limit. The first row is always accepted.</summary>
    private sealed class Chunk(int bytesMax)
    {
        private readonly RowPacker<StagedRow> rows = new(bytesMax);

        /// <summary>True unless a row has been left out because it did not fit.</summary>
        public bool IsEnd { get; private set; } = true;

        /// <summary>Adds the rows of a range of the shard until one does not fit. After that, further calls add
        /// nothing.</summary>
        public void Add(IStoreSnapshot snapshot, (byte[] First, byte[] End) range)
        {
            if (IsEnd)
            {
                IVisitsRows.Visit(snapshot, range.First, range.End, TryAddStored);
            }
        }

        /// <param name="key">The stored key without the shard's prefix.</param>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool TryAdd(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row, bool isDeleted) =>
            IsEnd = rows.TryAdd(key, row, number: isDeleted ? 1 : 0, sizeMax: bytesMax);

        public PackedRows Finish() => rows.Finish();

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        private bool TryAddStored(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row) =>
            TryAdd(key[StoreKeys.ShardPrefixBytes..], row, isDeleted: false);
    }
}
