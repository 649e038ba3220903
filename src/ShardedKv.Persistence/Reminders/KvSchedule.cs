using Cronos;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Persistence;

/// <summary>Says when a reminder falls due.</summary>
public sealed class KvSchedule
{
    private const int CronLengthMax = 1_000;

    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DelayMax = TimeSpan.FromDays(36_525);

    /// <summary>A delay counts from the latest time that it may be, so a reminder could be so much too late.</summary>
    private static readonly TimeSpan UncertaintyMax = TimeSpan.FromMinutes(1);

    private readonly DateTimeOffset? _first;
    private readonly TimeSpan? _delay;

    private KvSchedule(DateTimeOffset? first, TimeSpan? delay, Repetition? repeats) =>
        (_first, _delay, Repeats) = (first, delay, repeats);

    internal Repetition? Repeats { get; }

    internal bool IsAt => _first is not null;

    /// <summary>Once, so long after the reminder is set.</summary>
    /// <param name="delay">From zero to 100 years.</param>
    public static KvSchedule After(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(delay, DelayMax);
        return new(null, delay, null);
    }

    /// <summary>Once at this time, or at once if it has passed.</summary>
    public static KvSchedule At(DateTimeOffset time) => new(time, null, null);

    /// <summary>Again and again. A late delivery does not shift the later ones.</summary>
    /// <param name="interval">From 100 ms to 100 years.</param>
    /// <param name="firstAfter">The delay of the first occurrence. Null means one interval.</param>
    public static KvSchedule Every(TimeSpan interval, TimeSpan? firstAfter = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, IntervalMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(interval, DelayMax);
        return new(null, After(firstAfter ?? interval)._delay, new Repetition { Interval = interval.Ticks });
    }

    /// <summary>At the times of a cron expression.</summary>
    /// <param name="expression">Five fields, six with the seconds first, or a macro such as <c>@daily</c>. Weekday
    /// 1 is Monday, and 0 and 7 are Sunday. Quartz counts from Sunday as 1, so write its weekdays by name.</param>
    /// <param name="timeZone">An ID that all members know, such as <c>Europe/Berlin</c>.</param>
    /// <exception cref="ArgumentException">The expression is invalid or never matches, or the zone is unknown.
    /// </exception>
    public static KvSchedule Cron(string expression, string timeZone = "UTC")
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(expression);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(expression.Length, CronLengthMax);
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out var zone))
        {
            throw new ArgumentException(
                $"This machine does not know the time zone '{QuotedText.Excerpt(timeZone)}'. Use an ID such as "
                + "Europe/Berlin. A container may need the package tzdata. On Windows, such IDs need "
                + "InvariantGlobalization to be off.",
                nameof(timeZone));
        }

        var fields = expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var repeats = new Repetition { Cron = string.Join(' ', fields), Zone = zone.Id };
        try
        {
            return NextAfter(repeats, 0, DateTime.UnixEpoch.Ticks) is null
                ? throw new FormatException("No date matches it.")
                : new KvSchedule(null, null, repeats);
        }
        catch (Exception invalid) when (invalid is FormatException or MissingSeedException)
        {
            throw new ArgumentException(
                $"'{QuotedText.Excerpt(expression)}' is not a valid cron expression of five or six fields. "
                + invalid.Message,
                nameof(expression),
                invalid);
        }
    }

    /// <summary>The first occurrence after both the last one and the present. Those in between are left out.</summary>
    /// <returns>Null if there is none.</returns>
    internal static long? NextAfter(Repetition? repeats, long last, long now)
    {
        now = Math.Max(now, last);
        if (repeats is null or { Interval: > 0 })
        {
            return now + repeats?.Interval - ((now - last) % repeats?.Interval);
        }

        return new ZonedCron(repeats.Cron, TimeZoneInfo.FindSystemTimeZoneById(repeats.Zone)).NextAfter(now);
    }

    internal long FirstAfter(TimeBounds now) => _first?.UtcTicks ?? (now.Latest - now.Earliest > UncertaintyMax
        ? throw new KvPersistenceException(
            $"The reminder was not set, because the nodes' clocks differ by {now.Latest - now.Earliest}, and no "
            + "majority says which is right. Correct the wrong clock, or start the missing nodes.")
        : (now.Latest + _delay)?.UtcTicks ?? NextAfter(Repeats, 0, now.Earliest.UtcTicks) ?? DateTime.MaxValue.Ticks);
}
