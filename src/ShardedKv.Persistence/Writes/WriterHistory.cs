namespace ShardedKv.Persistence.Writes;

/// <summary>Remembers the writers whose last event was rejected or has failed.</summary>
/// <remarks>Any other writer knows of all events before its next one. A writer that has used up a number without
/// storing it does not: another writer may have stored an event under that number.</remarks>
internal sealed class WriterHistory
{
    /// <summary>At least this many writers are remembered, and at most twice as many.</summary>
    public const int WritersMax = 100_000;

    private readonly Lock _lock = new();
    private Dictionary<(string Id, string? Writer), Gap> _recent = [];
    private Dictionary<(string Id, string? Writer), Gap> _older = [];

    /// <summary>Most processes never have such a writer, and need not look for one.</summary>
    private volatile bool _hasAny;

    /// <returns>The highest stored number that the writer can know of when its next event is <paramref name="next"/>.
    /// </returns>
    /// <exception cref="KvPersistenceException">An earlier event has failed, and would be missing.</exception>
    public long KnownTo((string Id, string? Writer) writer, long next)
    {
        if (!_hasAny)
        {
            return next - 1;
        }

        lock (_lock)
        {
            if (!_recent.TryGetValue(writer, out var gap) && !_older.TryGetValue(writer, out gap))
            {
                return next - 1;
            }

            return next > gap.Failed
                ? throw new KvPersistenceException(
                    $"Event {next} of '{writer.Id}' was not stored, because the same actor's event {gap.Failed} has "
                    + "failed. The actor must recover first.")
                : Math.Min(gap.Known, next - 1);
        }
    }

    /// <param name="known">The highest stored number that the writer knows of.</param>
    /// <param name="used">The highest number that it has used.</param>
    public void Wrote((string Id, string? Writer) writer, long known, long used) =>
        Set(writer, known < used ? new Gap(known, Failed: null) : null);

    public void Failed((string Id, string? Writer) writer, long known, long first) => Set(writer, new Gap(known, first));

    private void Set((string Id, string? Writer) writer, Gap? gap)
    {
        if (gap is null && !_hasAny)
        {
            return;
        }

        lock (_lock)
        {
            _hasAny = true;
            _older.Remove(writer);
            if (gap is not { } remembered)
            {
                _recent.Remove(writer);
                return;
            }

            if (_recent.Count == WritersMax)
            {
                (_older, _recent) = (_recent, []);
            }

            _recent[writer] = remembered;
        }
    }

    private readonly record struct Gap(long Known, long? Failed);
}
