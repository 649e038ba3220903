using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Dsl;

namespace ShardedKv.Persistence.Tests;

/// <summary>A receiver of reminders that replies when the test says so.</summary>
internal sealed class ReminderInbox(string queueName = "q")
{
    private readonly Channel<(KvReminder, IActorRef)> _received = Channel.CreateUnbounded<(KvReminder, IActorRef)>();

    public int Count => _received.Reader.Count;

    public KvReminders Start(ActorSystem system, KvReminderOptions? options = null)
    {
        options ??= new() { AckTimeout = TimeSpan.FromMinutes(5) };
        var queue = new KvReminders(system, queueName, options with { Prepare = due => due });
        queue.Start(system.ActorOf(actor =>
            actor.Receive<KvReminder>((due, context) => _received.Writer.TryWrite((due, context.Sender)))));
        return queue;
    }

    public Task<(KvReminder Due, IActorRef Sender)> NextAsync() =>
        _received.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));

    public async Task<KvReminder> AnswerAsync(object? reply = null)
    {
        var (due, sender) = await NextAsync();
        sender.Tell(reply ?? "done");
        return due;
    }
}

/// <summary>A time of day that only the test advances. Timers and timestamps stay real.</summary>
internal sealed class SetClock(DateTimeOffset start) : TimeProvider
{
    private long _ticks = start.UtcTicks;

    public override DateTimeOffset GetUtcNow() => new(Volatile.Read(ref _ticks), TimeSpan.Zero);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
}
