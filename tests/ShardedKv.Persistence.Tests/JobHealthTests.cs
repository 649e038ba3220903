using System.Diagnostics.Metrics;
using ShardedKv.Actors;
using ShardedKv.Persistence.Access;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>What a real node says of reminders and projections, whether or not a member runs them.</summary>
public sealed class JobHealthTests : NodeSpec
{
    private static readonly KvSchedule AtOnce = KvSchedule.After(TimeSpan.Zero);

    private readonly SetClock _time = new(DateTimeOffset.UtcNow);

    private ShardedKvExtension Node => ShardedKvExtension.Get(System);

    [Fact]
    public async Task Troubled_jobs_are_warnings_that_leave_the_cluster_healthy_and_end_with_their_causes()
    {
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1));
        Queries.Projections.Start(new KvProjection("stuck", null, (_, _) => throw new FormatException()));
        var (inbox, options) = (new ReminderInbox("bad"), new KvReminderOptions { Time = _time, AttemptsMax = 1 });
        var (bad, orphan) = (inbox.Start(System, options), new KvReminders(System, "orphan", options));
        await Task.WhenAll(bad.SetAsync("a", "m", AtOnce), orphan.SetAsync("a", "m", AtOnce));
        await inbox.AnswerAsync(new FormatException());
        _time.Advance(TimeSpan.FromMinutes(2));

        await ExpectFindingsAsync(
            "warning projection-failing", "warning reminders-failed", "warning reminders-overdue");
        Assert.Equal(120, OverdueSeconds()["orphan"]);

        await Task.WhenAll(bad.CancelAsync("a"), orphan.PauseAsync());
        await ExpectFindingsAsync("note reminders-paused", "warning projection-failing");
        Assert.Equal(new Dictionary<string, double> { ["bad"] = 0, ["orphan"] = 0 }, OverdueSeconds());
    }

    [Fact]
    public void The_warning_of_a_projection_is_a_finding_that_names_it_without_the_text()
    {
        var survey = new JobSurvey([], [("shop", new KvProjectionStatus { Name = "sales", Warning = "secret" })]);

        var finding = Assert.Single(survey.Findings());

        Assert.Equal(
            ("projection-incomplete", "warning", "the read models of these projections may be incomplete: shop/sales"),
            (finding.Code, finding.Severity, finding.Text));
    }

    private async Task ExpectFindingsAsync(params string[] expected)
    {
        var end = DateTime.UtcNow + Patience;
        while (true)
        {
            await JobWatch.Of(System).LookAsync(CancellationToken.None);
            var health = (await Node.StatusAsync(Patience)).Health!;
            string[] found = [.. health.Findings.Select(one => $"{one.Severity} {one.Code}").Order()];
            if (found.SequenceEqual(expected) || DateTime.UtcNow > end)
            {
                Assert.Equal(expected, found);
                Assert.Equal("healthy", health.Verdict);
                return;
            }

            await Task.Delay(50);
        }
    }

    private Dictionary<string, double> OverdueSeconds()
    {
        Dictionary<string, double> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == Node.Meter && instrument.Name == "shardedkv.reminders.overdue")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, tags, _) => values[$"{tags[0].Value}"] = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
