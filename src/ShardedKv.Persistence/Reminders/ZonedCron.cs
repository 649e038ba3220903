using Cronos;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Applies a cron expression in a time zone, by the same rules for daylight saving as Cronos has.</summary>
/// <remarks>Given the zone, Cronos returns past times and skips hours where daylight saving is negative, as in Ireland
/// and Morocco. So it only matches local times here, and only the zone's offsets are used.</remarks>
internal sealed class ZonedCron(string expression, TimeZoneInfo zone)
{
    private readonly CronExpression _parsed = CronExpression.Parse(
        expression, expression.Split(' ').Length > 5 ? CronFormat.IncludeSeconds : CronFormat.Standard);

    /// <summary>Whether it names no fixed time of day, and so also fires when an hour is repeated.</summary>
    private bool IsPeriodic => expression.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        || expression.Split(' ').SkipLast(3).Any(time => time.AsSpan().ContainsAny("*?-/"));

    /// <summary>All times are in ticks, UTC.</summary>
    /// <returns>Null if no later time matches.</returns>
    public long? NextAfter(long after)
    {
        while (OffsetAt(after) is var offset && MatchAfter(after, offset) is { } next)
        {
            while (ChangeBetween(after, next) is { } change)
            {
                if (next < change + OffsetAt(change) - offset)
                {
                    // The clocks skip that time.
                    return change;
                }

                (after, offset) = (change, OffsetAt(change));
                next = MatchAfter(change - 1, offset) ?? next;
            }

            var setBack = OffsetAt(next - TimeSpan.TicksPerDay) - offset;
            if (IsPeriodic || setBack <= 0 || OffsetAt(next - setBack) == offset)
            {
                return next;
            }

            after = next;
        }

        return null;
    }

    private long OffsetAt(long time) => zone.GetUtcOffset(new DateTime(time, DateTimeKind.Utc)).Ticks;

    private long? MatchAfter(long time, long offset) =>
        _parsed.GetNextOccurrence(new DateTime(time + offset, DateTimeKind.Utc))?.Ticks - offset;

    /// <returns>The first whole second up to the last time that has another offset; null if there is none.</returns>
    private long? ChangeBetween(long first, long last)
    {
        var (offset, same) = (OffsetAt(first), first - (first % TimeSpan.TicksPerSecond));
        for (var step = TimeSpan.TicksPerSecond << 18; step >= TimeSpan.TicksPerSecond; step /= 2)
        {
            while (same + step <= last && OffsetAt(same + step) == offset)
            {
                same += step;
            }
        }

        return same < last ? same + TimeSpan.TicksPerSecond : null;
    }
}
