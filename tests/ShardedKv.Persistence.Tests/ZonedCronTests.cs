using Cronos;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Persistence.Tests;

public sealed class ZonedCronTests
{
    private static readonly string[] Expressions =
        ["*/20 * * * *", "@hourly", "@daily", "30 1 * * *", "0,45 1,2,23 * * *", "15 1-3 * * *", "30 1 31 10 *"];

    /// <summary>Dublin has London's times, but its daylight saving is negative.</summary>
    [SkippableTheory]
    [InlineData("Europe/Dublin", "Europe/London"), InlineData("Europe/Berlin", "Europe/Berlin")]
    [InlineData("Australia/Lord_Howe", "Australia/Lord_Howe"), InlineData("America/Havana", "America/Havana")]
    public void A_year_has_the_occurrences_that_Cronos_finds_in_an_ordinary_zone(string zone, string reference)
    {
        Skip.IfNot(TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found), "This machine lacks the time zone.");
        var ordinary = TimeZoneInfo.FindSystemTimeZoneById(reference);
        foreach (var expression in Expressions)
        {
            var (own, cronos) = (new ZonedCron(expression, found), CronExpression.Parse(expression));
            for (var now = new DateTime(2027, 1, 1, 0, 0, 0, DateTimeKind.Utc); now.Year == 2027;)
            {
                var next = cronos.GetNextOccurrence(now, ordinary)!.Value;
                Assert.Equal((expression, next), (expression, new DateTime(own.NextAfter(now.Ticks)!.Value)));
                Assert.Equal(next.Ticks, own.NextAfter(next.Ticks - TimeSpan.TicksPerSecond));
                now = next;
            }
        }
    }
}
