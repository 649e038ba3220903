using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence;

/// <summary>One occurrence of a reminder.</summary>
public sealed record KvReminder
{
    /// <summary>The reminder's name.</summary>
    public required string Name { get; init; }

    /// <summary>The message. In a listing it is null if this member cannot deserialize it.</summary>
    public object? Message { get; init; }

    /// <summary>The same in every delivery of this occurrence, and different for every other occurrence.</summary>
    public required string OccurrenceId { get; init; }

    /// <summary>When this occurrence falls due.</summary>
    public DateTimeOffset DueAt { get; init; }

    /// <summary>Its interval, or its cron expression and time zone. It is null if the reminder fires once.</summary>
    public string? Repeats { get; init; }

    /// <summary>How many deliveries of this occurrence have failed.</summary>
    public int Failures { get; init; }

    /// <summary>Why the last of them has failed, or null if none has.</summary>
    public string? Error { get; init; }

    /// <summary>
    /// Of a failed occurrence, how many earlier failed ones it has replaced because the reminder had no room for more.
    /// </summary>
    public long UnlistedFailures { get; init; }

    internal static string IdOf(ReminderRow row) =>
        $"{row.Id:x16}{(row.Alias?.Due == row.Due ? row.Alias.Time : row.Due):x16}";

    internal static KvReminder Of(string rowName, ReminderRow row) => new()
    {
        Name = ReminderKeys.OwnerOf(rowName),
        OccurrenceId = IdOf(row),
        DueAt = new DateTimeOffset(row.Due, TimeSpan.Zero),
        Repeats = (row.Repeats ?? row.Series) switch
        {
            null => null,
            { Interval: > 0 and var ticks } => $"every {TimeSpan.FromTicks(ticks)}",
            var cron => $"{cron.Cron} ({cron.Zone})",
        },
        Failures = row.Failures,
        Error = row.Failures == 0 ? null
            : row.Unlisted == 0 ? row.Error
            : $"{row.Error} (Earlier failed occurrences that are not listed: {row.Unlisted}.)",
        UnlistedFailures = row.Failures == 0 ? 0 : row.Unlisted,
    };
}
