using System.Buffers.Binary;
using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Backups.Restoring;

/// <summary>The projections and the queues of reminders in a backup, which go on by themselves once it is restored.
/// The class is thread-safe.</summary>
/// <remarks>The numbers of the fields are those of persistence.proto.</remarks>
internal sealed class BackedUpJobs(DateTimeOffset now)
{
    private const int OffsetField = 1;
    private const int IsExactlyOnceField = 3;
    private const int IsPausedField = 5;

    /// <summary>A note names so many jobs, and counts the others.</summary>
    private const int NamesMax = 10;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Queue> _queues = new(StringComparer.Ordinal);
    private readonly SortedSet<(string Journal, string Name)> _effects = [];
    private readonly Dictionary<(string Journal, string Name), long> _offsets = [];
    private readonly Dictionary<string, long> _ends = [];

    /// <summary>Whether the backup has a projection or a reminder.</summary>
    public bool AreThere { get; private set; }

    public void Saw(BackupRow row, ApplicationKey key)
    {
        if (key.IsOfQueue ? key.Kind == 'a' : key.Kind is not ('P' or 'S' or 'x'))
        {
            return;
        }

        lock (_gate)
        {
            if (key.IsOfQueue)
            {
                var queue = _queues.GetValueOrDefault(key.Name) ?? (_queues[key.Name] = new());
                queue.IsPaused |= key.Kind == 'g';
                queue.Waiting += key.Kind == 'd' ? 1 : 0;
                queue.Due += key.Kind == 'd' && BinaryPrimitives.ReadInt64BigEndian(key.Rest) <= now.UtcTicks ? 1 : 0;
                AreThere |= key.Kind is 'n' or 'f';
            }
            else if (key.Kind == 'x')
            {
                _ends[key.Journal] = NumberIn(row, OffsetField);
            }
            else if (key.Kind == 'S')
            {
                var name = (key.Journal, key.Name);
                _offsets[name] = Math.Min(NumberIn(row, OffsetField), _offsets.GetValueOrDefault(name, long.MaxValue));
            }
            else
            {
                AreThere = true;
                _ = HasEffects(row) && _effects.Add((key.Journal, key.Name));
            }
        }
    }

    /// <summary>Says what will act on the world outside after the restore. Call it after the last row.</summary>
    /// <param name="option">The name of the option that pauses it; null if that is given.</param>
    /// <returns>Null if nothing will.</returns>
    public string? DescribeDue(string? option)
    {
        List<string> jobs =
        [
            .. from queue in _queues
               where !queue.Value.IsPaused && queue.Value.Waiting > 0
               select $"the queue '{queue.Key}', with {queue.Value.Due} of its {queue.Value.Waiting} reminders due now",
            .. from effect in _effects
               select $"the projection '{effect.Name}', which has outside effects for its events after offset "
                   + $"{_offsets.GetValueOrDefault(effect)} of {_ends.GetValueOrDefault(effect.Journal)}",
        ];
        var listed = string.Join("; ", jobs.Take(NamesMax))
            + (jobs.Count > NamesMax ? $"; and {jobs.Count - NamesMax} more" : "");
        return jobs is [] ? null
            : option is null
            ? $"All queues and outside effects are restored paused, including {listed}. `skv reminder resume` and "
                + "`skv projection resume` start them."
            : $"These go on once the application runs on the restored data: {listed}. For a copy, use {option}.";
    }

    /// <summary>The same backup as if these jobs had been paused before it was taken.</summary>
    public StoredBackup Pause(StoredBackup backup) => backup with
    {
        Id = RequestId.FromText($"{backup.Id:n} paused").Value,
        IsPaused = true,
        ReadAsync = (shard, cancellation) => PausedAsync(PausesIn(backup, shard), backup.ReadAsync(shard, cancellation)),
    };

    private static long NumberIn(BackupRow row, int field)
    {
        var reader = new WireReader(row.Value);
        return reader.TrySeek(field, out var type) ? reader.ReadNumber(type) : 0;
    }

    private static bool HasEffects(BackupRow projection) =>
        NumberIn(projection, IsExactlyOnceField) == 0 && NumberIn(projection, IsPausedField) == 0;

    private static BackupRow Paused(BackupRow row) =>
        ApplicationKey.TryRead(row.Key, out var key) && key.Kind == 'P' && HasEffects(row)
            ? row with { Value = (byte[])[.. row.Value.Span, IsPausedField << 3, 1] }
            : row;

    /// <param name="pauses">They are merged in, and replace rows with the same keys.</param>
    private static async IAsyncEnumerable<ImmutableArray<BackupRow>> PausedAsync(
        List<BackupRow> pauses, IAsyncEnumerable<ImmutableArray<BackupRow>> blocks)
    {
        await foreach (var block in blocks.Where(block => !block.IsEmpty).ConfigureAwait(false))
        {
            var within = pauses.TakeWhile(pause => pause.Key <= block[^1].Key).ToList();
            pauses.RemoveRange(0, within.Count);
            var rows = block.Select(Paused);
            yield return [.. within is [] ? rows : within.UnionBy(rows, row => row.Key).OrderBy(row => row.Key)];
        }

        yield return [.. pauses];
    }

    /// <summary>The rows that pause the queues, as far as they belong into a shard of the backup, ascending.</summary>
    private List<BackupRow> PausesIn(StoredBackup backup, int shard)
    {
        var range = backup.Configuration.Shards.First(one => one.Shard == shard).Range;
        var marks = _queues.Keys.Append("").Select(queue =>
            RowOf(PersistenceKeys.RestoredPaused(queue)) with { ExpiresIn = PersistenceKeys.RestoredPauseLifetime });
        return
        [
            .. _queues.Keys.SelectMany(ApplicationKey.PauseOf).Select(RowOf).Concat(marks)
                .Where(row => range.Contains(RoutingKey.Of(row.Key.Span, backup.Configuration.Limits.Hashing)))
                .OrderBy(row => row.Key),
        ];

        static BackupRow RowOf(Key key) => new(key, new Revision(1), default);
    }

    private sealed class Queue
    {
        public bool IsPaused { get; set; }

        public long Waiting { get; set; }

        public long Due { get; set; }
    }
}
