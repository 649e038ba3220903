using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using ShardedKv.Persistence.Reminders;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

/// <summary>
/// Random changes, replies and crashes lose no occurrence. The seed chooses the steps, but the runner has its own
/// threads, so the checks hold for every timing. REMINDER_SEEDS sets the number of seeds.
/// </summary>
public sealed class ReminderModelTests : ReminderSpec
{
    private const int Steps = 200;

    /// <summary>A series then has fewer failed occurrences than it can list.</summary>
    private const int HoursMax = OutcomeWriter.ExtrasMax - 4;

    private static readonly string[] Names = ["a/1", "a/2", "b/1", "b/2", "c"];

    private readonly ConcurrentQueue<(KvReminder Due, IActorRef Sender)> _arrived = new();
    private readonly List<(KvReminder Due, IActorRef Sender)> _unanswered = [];

    /// <summary>The message of each reminder that is neither cancelled nor replaced. It is the step that set it.
    /// </summary>
    private readonly Dictionary<string, int> _live = [];

    /// <summary>The occurrences that were ever listed or delivered, by their IDs.</summary>
    private readonly Dictionary<string, KvReminder> _seen = [];

    private readonly HashSet<string> _acknowledged = [];
    private int? _pausedAt;
    private Action _crash = () => { };

    public static TheoryData<int> Seeds => new(Enumerable.Range(
        1, int.TryParse(Environment.GetEnvironmentVariable("REMINDER_SEEDS"), out var count) ? count : 4));

    [Theory, MemberData(nameof(Seeds))]
    public async Task No_occurrence_is_lost_and_no_cancelled_one_comes_back(int seed)
    {
        var (random, store) = (new Random(seed), new KvTestRegion(Time));
        var queue = new KvReminders(System, "q", Options with { Store = store });
        try
        {
            StartRunner(store);
            for (var step = 0; step < Steps; step++)
            {
                await StepAsync(queue, store, random, step);
                await Task.Delay(5);
                Receive();
                Answer(random);
            }

            await CrashAndCheckAsync(queue, store);
            await DrainAsync(queue);
        }
        finally
        {
            _crash();
        }
    }

    private async Task StepAsync(KvReminders queue, KvTestRegion store, Random random, int step)
    {
        var name = Names[random.Next(Names.Length)];
        switch (random.Next(100))
        {
            case < 20 when !_live.ContainsKey(name):
            case < 2:
                // Each series has an interval of its own, so that it replaces the one before it.
                var series = KvSchedule.Every(Hour + TimeSpan.FromSeconds(step), TimeSpan.Zero);
                await queue.SetAsync(name, step, random.Next(3) == 0 ? AtOnce : series);
                _live[name] = step;
                break;
            case 20:
                await queue.CancelAsync(name);
                _live.Remove(name);
                break;
            case 21:
                await queue.CancelByPrefixAsync("a/");
                _ = (_live.Remove("a/1"), _live.Remove("a/2"));
                break;
            case >= 22 and < 30:
                await queue.RetryAsync(name);
                break;
            case >= 30 and < 35:
                await CrashAndCheckAsync(queue, store);
                break;
            case 35 or 36:
                await queue.PauseAsync();
                _pausedAt ??= step;
                break;
            case >= 37 and < 55 when _pausedAt is not null:
                _pausedAt = null;
                await queue.ResumeAsync();
                break;
            case >= 55 and < 58:
                store.LoseNextAnswer(request => request is Core.Requests.Transaction);
                break;
            case >= 58 and < 68 when Time.GetUtcNow() < Noon + (HoursMax * Hour):
                Time.Advance(Hour);
                break;
            default:
                Time.Advance(TimeSpan.FromSeconds(1));
                break;
        }

        await ListAsync(queue);
    }

    private void Receive()
    {
        while (_arrived.TryDequeue(out var next))
        {
            Assert.False((int)next.Due.Message! > _pausedAt, $"{next.Due} was set and delivered during a pause.");
            _seen.TryAdd(next.Due.OccurrenceId, next.Due);
            _unanswered.Add(next);
        }
    }

    /// <summary>A message that it keeps for a few steps times out, so its reply is late.</summary>
    private void Answer(Random random)
    {
        // The number of messages depends on timing, and must not change the steps of a seed.
        var replies = new Random(random.Next());
        foreach (var one in _unanswered.Where(_ => replies.Next(10) == 0).ToList())
        {
            _unanswered.Remove(one);
            Reply(one, isSuccess: replies.Next(3) == 0);
        }
    }

    private void Reply((KvReminder Due, IActorRef Sender) to, bool isSuccess)
    {
        _ = isSuccess && _acknowledged.Add(to.Due.OccurrenceId);
        to.Sender.Tell(isSuccess ? "done" : new FormatException());
    }

    /// <summary>Without a runner the queue stands still, so the listings are exact.</summary>
    private async Task CrashAndCheckAsync(KvReminders queue, KvTestRegion store)
    {
        _crash();
        var listed = await ListAsync(queue);
        var lost = Owed().Except(listed.Select(one => one.OccurrenceId)).Select(id => _seen[id]).ToList();
        Assert.True(lost is [], $"Neither acknowledged, waiting nor failed: {string.Join(", ", lost)}");
        Assert.All(listed, one => Assert.True(IsLive(one), $"{one} was cancelled or replaced."));
        Assert.Distinct(listed.Select(one => one.OccurrenceId));

        // The lock of the crashed runner expires.
        Time.Advance(TimeSpan.FromSeconds(5));
        StartRunner(store);
    }

    /// <summary>With a sound receiver and retries, every occurrence that is owed arrives.</summary>
    private async Task DrainAsync(KvReminders queue)
    {
        var owed = Owed().ToList();
        _pausedAt = null;
        await queue.ResumeAsync();
        Time.Advance(2 * Hour);
        await UntilAsync(async () =>
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            await Task.WhenAll(Names.Select(name => queue.RetryAsync(name)));
            Receive();
            _unanswered.ForEach(one => Reply(one, isSuccess: true));
            _unanswered.Clear();
            return owed.TrueForAll(_acknowledged.Contains);
        });
    }

    private async Task<List<KvReminder>> ListAsync(KvReminders queue)
    {
        var listed = await queue.ListAsync().Concat(queue.ListFailedAsync()).ToListAsync();
        listed.ForEach(one => _seen.TryAdd(one.OccurrenceId, one));
        return listed;
    }

    private IEnumerable<string> Owed() =>
        _seen.Values.Where(IsLive).Select(one => one.OccurrenceId).Except(_acknowledged);

    private bool IsLive(KvReminder one) => _live.TryGetValue(one.Name, out var step) && step == (int)one.Message!;

    private void StartRunner(KvTestRegion store)
    {
        var (member, stop) = (new ReminderMemberStore(store), new CancellationTokenSource());
        var options = Options with
        {
            Store = member,
            AttemptsMax = 2,
            AckTimeout = TimeSpan.FromMilliseconds(20),
            Prepare = due => due,
        };
        var receiver = System.ActorOf(actor =>
            actor.Receive<KvReminder>((due, context) => _arrived.Enqueue((due, context.Sender))));
        _ = new ReminderRunner(new(System, "q", options), receiver, NoLogger.Instance).RunAsync(stop.Token);
        _crash = () =>
        {
            member.Crash();
            _ = stop.CancelAsync();
        };
    }
}
