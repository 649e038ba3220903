using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class JobSurveyTests : DoubleSpec
{
    /// <summary>Every node makes a survey again and again, for as long as it runs.</summary>
    [Fact]
    public async Task A_survey_makes_no_more_requests_when_there_is_more_data()
    {
        var reminders = new KvReminders(System, "later", new KvReminderOptions { Store = Store });
        string[] names = ["users", "{users}", ".r", "ä"];
        await AddAsync(0, 2);
        Queries.Projections.Start(new KvProjection("all", null, (_, _) => Task.CompletedTask));
        await Queries.Projections.WaitAsync("all", Patience);
        var few = await RequestsAsync();

        await AddAsync(2, 20);

        Assert.Equal(few, await RequestsAsync());

        async Task AddAsync(int first, int count)
        {
            foreach (var id in Enumerable.Range(first, count).Select(number => $"{number}"))
            {
                var journal = new JournalDriver(System, id);
                await journal.Write(journal.Event(1));
                await reminders.SetAsync(id, "m", KvSchedule.After(TimeSpan.FromDays(1)));
                await Task.WhenAll(names.Select(name =>
                    new KvCollection<string>(name, new KvIndex<string, string>("text", text => text))
                        .PutAsync(Store, id, $"{id}{{")));
            }
        }
    }

    [Fact]
    public async Task A_projection_that_no_member_has_had_for_a_minute_is_a_warning()
    {
        Queries.Projections.Start(new KvProjection("all", null, (_, _) => Task.CompletedTask));
        await Queries.Projections.WaitAsync("all", Patience);
        var (calls, survey) = (new StoreCalls(Store, Patience, default), default(JobSurvey));
        await UntilAsync(() => new Projections.ProjectionRows(calls, new("default", "all")).IsPresentAsync(0));
        Assert.Empty(await CodesAsync(0));
        Assert.Empty(await CodesAsync(100));

        await System.Terminate();

        Assert.Empty(await CodesAsync(200));
        Assert.Empty(await CodesAsync(259));
        Assert.Equal(["projection-unattended"], await CodesAsync(260));

        async Task<IEnumerable<string>> CodesAsync(int seconds) =>
            (survey = await JobSurvey.ReadAsync(calls, seconds * TimeSpan.TicksPerSecond, survey)).Findings()
                .Select(finding => finding.Code);
    }

    [Fact]
    public async Task A_new_queue_is_found_within_a_minute_although_the_names_are_seldom_listed()
    {
        var (calls, survey) = (new StoreCalls(Store, Patience, default), default(JobSurvey));
        Assert.Equal((0, 0), (await QueuesAsync(0), await QueuesAsync(600)));

        await new KvReminders(System, "new", new() { Store = Store })
            .SetAsync("a", "b", KvSchedule.After(TimeSpan.FromDays(1)));

        Assert.Equal((0, 1), (await QueuesAsync(659), await QueuesAsync(660)));

        async Task<int> QueuesAsync(int seconds) =>
            (survey = await JobSurvey.ReadAsync(calls, seconds * TimeSpan.TicksPerSecond, survey)).Queues.Count;
    }

    private async Task<int> RequestsAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        var counted = new Counted(Store);
        var survey = await JobSurvey.ReadAsync(new(counted, Patience, patience.Token), DateTime.UtcNow.Ticks);
        Assert.Equal("later", Assert.Single(survey.Queues).Queue);
        Assert.Equal("all", Assert.Single(survey.Projections).Status.Name);
        return counted.Requests;
    }

    private sealed class Counted(IKvStore store) : IKvStore
    {
        private int _requests;

        public int Requests => _requests;

        public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _requests);
            return store.AskAsync(request, deadline, cancellation);
        }
    }
}
