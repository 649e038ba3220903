using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>What is stored under one name, and the rules by which it changes.</summary>
internal sealed record ReminderState(ReminderRow? Waiting, ReminderRow? Failed)
{
    public static readonly ReminderState None = new(null, null);

    /// <summary>An occurrence of a series as it is stored in rows of its own.</summary>
    public static ReminderRow AsExtra(ReminderRow row) =>
        new(row) { Repeats = null, Series = row.Repeats ?? row.Series, HasExtras = false, ResumeDue = 0 };

    public bool KeepsSeries(ReminderRow row) => row.Repeats is not null && row.Repeats.Equals(Waiting?.Repeats);

    public ReminderState Set(ReminderRow row) =>
        KeepsSeries(row) ? this with { Waiting = WithMessageOf(row, Waiting!) } : new(row, null);

    /// <summary>A replayed event only corrects a reminder that it has set itself, and that still waits.</summary>
    /// <param name="movesTime">Whether the row's time applies too. The occurrence keeps its ID.</param>
    public ReminderState Correct(ReminderRow row, bool movesTime)
    {
        if (Waiting?.SetBy != row.SetBy)
        {
            return this;
        }

        var next = WithMessageOf(row, Waiting);
        if (movesTime && Waiting.Repeats is null && Waiting.Due != row.Due)
        {
            next.Alias = new() { Due = row.Due, Time = Waiting.Alias?.Time ?? Waiting.Due };
            (next.Due, next.AttemptAt) = (row.Due, row.AttemptAt);
        }

        return this with { Waiting = next };
    }

    /// <summary>Gives the failed occurrence the waiting row. An occurrence that has that row waits behind it.</summary>
    /// <param name="series">The waiting row of its reminder, if any. It has the newest message.</param>
    public ReminderState Retry(ReminderRow? series)
    {
        if (Failed is null)
        {
            return this;
        }

        var again = Anew(WithMessageOf(series ?? Failed, Failed), Failed.Due);
        (again.AttemptAt, again.ResumeDue) = (Failed.AttemptAt, Waiting?.Due ?? 0);
        again.HasExtras = Waiting is { HasExtras: true };
        return new(again, null);
    }

    /// <summary>Brings the next attempt forward. A series that is not due gets a further occurrence, behind which its
    /// next one waits.</summary>
    public ReminderState RunNow(long now) => Waiting switch
    {
        { Repeats: not null, Failures: 0 } when Waiting.Due > now =>
            this with { Waiting = new(Anew(Waiting, now)) { ResumeDue = Waiting.Due } },
        not null when Waiting.AttemptAt > now => this with { Waiting = new(Waiting) { AttemptAt = now } },
        _ => this,
    };

    /// <summary>Removes an occurrence that the receiver has acknowledged, wherever it is by now.</summary>
    public ReminderState Acknowledge(string occurrenceId, long now) => new(
        Waiting is not null && KvReminder.IdOf(Waiting) == occurrenceId ? Next(now) : Waiting,
        Failed is not null && KvReminder.IdOf(Failed) == occurrenceId ? null : Failed);

    /// <param name="error">Null if the receiver has acknowledged the waiting occurrence.</param>
    public ReminderState AfterAttempt(string? error, long now, KvReminderOptions options)
    {
        var failed =
            error is null ? null : new ReminderRow(Waiting) { Failures = Waiting!.Failures + 1, Error = error };
        if (failed?.Failures < options.AttemptsMax)
        {
            failed.AttemptAt = now + options.PauseAfter(failed.Failures).Ticks;
            return this with { Waiting = failed };
        }

        return new(Next(now), failed ?? Failed);
    }

    /// <returns>The keys that differ in the next state. A null value stands for a deletion.</returns>
    public IEnumerable<(Key Key, byte[]? Value)> WritesTo(ReminderState next, ReminderKeys keys, string name)
    {
        if (!Equals(Failed, next.Failed))
        {
            yield return (keys.Failed(name), next.Failed?.ToByteArray());
        }

        if (Equals(Waiting, next.Waiting))
        {
            yield break;
        }

        // A new message alone keeps the place. Otherwise a receiver that changes it would get it again and again.
        if (next.Waiting is { } changed && AttemptOf(changed) == AttemptOf(Waiting))
        {
            yield return (keys.Waiting(name), changed.ToByteArray());
            yield break;
        }

        var ticket = next.Waiting?.Failures > 0 ? ~Random.Shared.NextInt64() : Random.Shared.NextInt64();
        var row = next.Waiting is null ? null : new ReminderRow(next.Waiting) { Ticket = ticket };
        yield return (keys.Waiting(name), row?.ToByteArray());
        if (Waiting is not null)
        {
            yield return (keys.Place(name, Waiting), null);
        }

        if (row is not null)
        {
            yield return (keys.Place(name, row), []);
        }
    }

    private static (long?, long?, long?, int?) AttemptOf(ReminderRow? row) =>
        (row?.Id, row?.Due, row?.AttemptAt, row?.Failures);

    private static ReminderRow WithMessageOf(ReminderRow source, ReminderRow row) =>
        new(row) { Type = source.Type, Payload = source.Payload, SetBy = source.SetBy };

    private static ReminderRow Anew(ReminderRow row, long due) =>
        new(row) { Due = due, AttemptAt = due, Failures = 0, Error = "", Unlisted = 0, ResumeDue = 0 };

    /// <returns>The occurrence after the waiting one, or null if there is none.</returns>
    private ReminderRow? Next(long now) => Waiting!.ResumeDue > Waiting.Due ? Anew(Waiting, Waiting.ResumeDue)
        : KvSchedule.NextAfter(Waiting.Repeats, Waiting.Due, now) is { } due ? Anew(Waiting, due)
        : null;
}
