using System.Buffers.Binary;
using System.Collections.Immutable;
using ShardedKv.Core.Backups;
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

    public void Saw(int shard, BackupRow row, ApplicationKey key)
    {
        if (!key.IsOfQueue && key.Kind is not ('P' or 'S' or 'x'))
        {
            return;
        }

        lock (_gate)
        {
            if (key.IsOfQueue)
            {
                var queue = _queues.GetValueOrDefault(key.Name) ?? (_queues[key.Name] = new(shard, row.Revision));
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
               where !queue.Value.IsPaused && (queue.Value.Waiting > 0 || option is null)
               select $"the queue '{queue.Key}', with {queue.Value.Due} of its {queue.Value.Waiting} reminders due now",
            .. from effect in _effects
               select $"the projection '{effect.Name}', which has outside effects for its events after offset "
                   + $"{_offsets.GetValueOrDefault(effect)} of {_ends.GetValueOrDefault(effect.Journal)}",
        ];
        var listed = string.Join("; ", jobs.Take(NamesMax))
            + (jobs.Count > NamesMax ? $"; and {jobs.Count - NamesMax} more" : "");
        return jobs is [] ? null
            : option is null
            ? $"These are restored paused: {listed}. `skv reminder resume` and `skv projection resume` start them."
            : $"These go on once the application runs on the restored data: {listed}. For a copy, use {option}.";
    }

    /// <summary>The same backup as if these jobs had been paused before it was taken.</summary>
    public StoredBackup Pause(StoredBackup backup) => backup with
    {
        Id = RequestId.FromText($"{backup.Id:n} paused").Value,
        ReadAsync = (shard, cancellation) => PausedAsync(shard, backup.ReadAsync(shard, cancellation)),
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

    private async IAsyncEnumerable<ImmutableArray<BackupRow>> PausedAsync(
        int shard, IAsyncEnumerable<ImmutableArray<BackupRow>> blocks)
    {
        var pauses = _queues.Where(queue => queue.Value.Shard == shard && !queue.Value.IsPaused)
            .SelectMany(queue => ApplicationKey.PauseOf(queue.Key), (queue, key) => new BackupRow(
                key, queue.Value.Revision, default))
            .OrderBy(row => row.Key).ToList();
        await foreach (var block in blocks.Where(block => !block.IsEmpty).ConfigureAwait(false))
        {
            var within = pauses.TakeWhile(pause => pause.Key < block[^1].Key).ToList();
            pauses.RemoveRange(0, within.Count);
            var rows = block.Select(Paused);
            yield return [.. within is [] ? rows : rows.Concat(within).OrderBy(row => row.Key)];
        }

        yield return [.. pauses];
    }

    /// <param name="Revision">That of one of its rows.</param>
    private sealed record Queue(int Shard, Revision Revision)
    {
        public bool IsPaused { get; set; }

        public long Waiting { get; set; }

        public long Due { get; set; }
    }
}
