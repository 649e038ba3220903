using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Reminders;
using static System.FormattableString;

namespace ShardedKv.Persistence;

/// <summary>
/// A queue of durable reminders for one receiver: a shard region, a singleton's proxy or any other actor. It is
/// thread-safe, and all objects with the same queue name share their reminders, on every member.
/// </summary>
/// <remarks>If the store fails, the methods throw a <see cref="KvException"/>.</remarks>
public sealed class KvReminders
{
    /// <summary>The longest serialized message: 64 KiB, so that it fits into a frame of Akka.Remote.</summary>
    public const int MessageBytesMax = 64 << 10;

    private const int CancellationsAtOnce = 64;

    private static readonly TimeSpan StoreWaitMax = TimeSpan.FromSeconds(10);

    private readonly ActorSystem _system;
    private readonly Payloads _payloads;
    private readonly JobWatch _watch;

    /// <param name="system">Its serializers convert the messages.</param>
    /// <param name="queue">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="options">Null means the defaults.</param>
    public KvReminders(ActorSystem system, string queue, KvReminderOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        (_system, _payloads) = (system, new Payloads((ExtendedActorSystem)system, defaultSerializer: null));
        (Queue, Options, Keys) = (TextKeys.CheckedName(queue, "a queue"), options ?? new(), new ReminderKeys(queue));
        _watch = JobWatch.Of(system, Options.Store, Options.Time);
    }

    /// <summary>The queue's name.</summary>
    public string Queue { get; }

    internal KvReminderOptions Options { get; }

    internal ReminderKeys Keys { get; }

    /// <summary>Returns a queue that <see cref="KvReminderHosting.WithReminders"/> has added.</summary>
    /// <exception cref="InvalidOperationException">It has added none of this name.</exception>
    public static KvReminders Get(ActorSystem system, string queue)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.Settings.Setup.Get<HostedQueues>().GetOrElse(new()).Options.TryGetValue(queue, out var options)
            ? new KvReminders(system, queue, options)
            : throw new InvalidOperationException(
                $"WithReminders has not added a queue '{queue}' here. Check the name. To set reminders that other "
                + "members deliver, use the constructor of KvReminders.");
    }

    /// <summary>
    /// Lets this member deliver the queue's reminders until its actor system stops. One member does so at a time. Any
    /// reply acknowledges a message, except for <see cref="Status.Failure"/> and an exception.
    /// </summary>
    public void Start(ICanTell receiver)
    {
        ArgumentNullException.ThrowIfNull(receiver);
        var runner = new ReminderRunner(this, receiver, Logging.GetLogger(_system, typeof(KvReminders)));
        _watch.Include(Queue);

        // Deliveries end before the receivers do, so that a shutdown fails none.
        new BackgroundWork(_system, CoordinatedShutdown.PhaseServiceRequestsDone, $"reminders.{Queue}")
            .Run(runner.RunAsync);
    }

    /// <summary>
    /// Sets a reminder, and replaces any of the same name. One that already repeats in the same way keeps its next
    /// time, so a program can set it at every start.
    /// </summary>
    /// <param name="name">Up to 1,024 bytes.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the message is too long or does not come back
    /// equal from its serializer.</exception>
    public Task SetAsync(string name, object message, KvSchedule schedule, CancellationToken cancellation = default) =>
        TransactAsync(Setting(name, message, schedule, cancellation), cancellation);

    /// <summary>
    /// Sets a reminder when the transaction commits. In a projection's handler, the same event always gives it the same
    /// ID. A replayed event sets no reminder, and only corrects one that it has set before and that still waits.
    /// </summary>
    /// <inheritdoc cref="SetAsync(string, object, KvSchedule, CancellationToken)"/>
    public Task SetInAsync(KvTransaction transaction, string name, object message, KvSchedule schedule) =>
        transaction.Expect(Setting(name, message, schedule, CancellationToken.None)(transaction));

    /// <summary>Deletes a reminder, whether it waits or has failed. A message that is on its way still arrives.
    /// </summary>
    /// <returns>False if there was none.</returns>
    public Task<bool> CancelAsync(string name, CancellationToken cancellation = default) =>
        TransactAsync(transaction => CancelInAsync(transaction, name), cancellation);

    /// <summary>Deletes a reminder when the transaction commits. For an event that a projection replays, it does
    /// nothing and returns false, so a read model must not depend on its result.</summary>
    /// <inheritdoc cref="CancelAsync"/>
    public Task<bool> CancelInAsync(KvTransaction transaction, string name)
    {
        var change = new ReminderChange(transaction, Keys, Checked(name));
        return transaction.Event is { IsReplay: true }
            ? Task.FromResult(false)
            : transaction.Expect(change.CancelAsync());
    }

    /// <summary>
    /// Deletes the waiting and failed reminders whose names begin with a prefix. It deletes them one by one, so call it
    /// again after a failure.
    /// </summary>
    /// <param name="prefix">An empty prefix matches all reminders of the queue.</param>
    /// <returns>The number of reminders that it has deleted.</returns>
    public async Task<long> CancelByPrefixAsync(string prefix, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        var names = new[] { Keys.Waiting(prefix), Keys.Failed(prefix) }.ToAsyncEnumerable()
            .SelectMany(start =>
                store.RowsAsync(new Scan(KeyRange.Prefix(start)) { Content = ScanContent.Keys }, cancellation))
            .Select(row => Keys.NameOfRow(row.Key));
        var count = 0L;
        var parallel =
            new ParallelOptions { MaxDegreeOfParallelism = CancellationsAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(names, parallel, async (name, end) =>
        {
            var isDeleted = await store.TransactAsync(one => new ReminderChange(one, Keys, name).CancelAsync(), end)
                .ConfigureAwait(false);
            Interlocked.Add(ref count, isDeleted && ReminderKeys.OwnerOf(name) == name ? 1 : 0);
        }).ConfigureAwait(false);
        return count;
    }

    /// <summary>
    /// Stops the queue's deliveries on all members until <see cref="ResumeAsync"/>. Reminders can still be set, and a
    /// message that is on its way still arrives.
    /// </summary>
    public Task PauseAsync(CancellationToken cancellation = default) => SetPauseAsync(true, cancellation);

    /// <summary>Ends a pause. The reminders that have fallen due meanwhile are delivered now.</summary>
    public Task ResumeAsync(CancellationToken cancellation = default) => SetPauseAsync(false, cancellation);

    /// <summary>Returns whether the queue waits for <see cref="ResumeAsync"/>.</summary>
    public async Task<bool> IsPausedAsync(CancellationToken cancellation = default) => await TransactAsync(
        async transaction => await transaction.GetAsync(Keys.Paused).ConfigureAwait(false) is not null, cancellation)
        .ConfigureAwait(false);

    /// <summary>Delivers a reminder's failed occurrences again, with their IDs and a new round of attempts.</summary>
    /// <returns>False if it is not among the failed reminders.</returns>
    public Task<bool> RetryAsync(string name, CancellationToken cancellation = default) =>
        TransactAsync(transaction => new ReminderChange(transaction, Keys, Checked(name)).RetryAsync(), cancellation);

    /// <summary>Returns a reminder's next occurrence, or null if none waits.</summary>
    public async Task<KvReminder?> FindAsync(string name, CancellationToken cancellation = default) =>
        await RowsAsync(KeyRange.Only(Keys.Waiting(Checked(name))), cancellation).FirstOrDefaultAsync(cancellation)
            .ConfigureAwait(false);

    /// <summary>Lists the waiting reminders whose names begin with a prefix, in the order of their names.</summary>
    public IAsyncEnumerable<KvReminder> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        RowsAsync(KeyRange.Prefix(Keys.Waiting(prefix)), cancellation);

    /// <summary>Lists the occurrences whose attempts have all failed, in the order of their names.</summary>
    public IAsyncEnumerable<KvReminder> ListFailedAsync(string prefix = "", CancellationToken cancellation = default) =>
        RowsAsync(KeyRange.Prefix(Keys.Failed(prefix)), cancellation);

    internal async Task<KvStore> StoreAsync(CancellationToken cancellation)
    {
        var store = Options.Store
            ?? await StoreSearch.WaitAsync(_system, StoreStart.None, StoreWaitMax, cancellation).ConfigureAwait(false);
        return KvStore.LinearizableOf(store) is { Options.Prefix: null } whole ? whole : throw new ArgumentException(
            "The store of a queue of reminders cannot have a prefix. Give the queue a name of its own instead.");
    }

    internal async Task<TimeBounds> NowAsync(CancellationToken cancellation)
    {
        const string reason = "fewer than two nodes have told their time of day. They may be starting or unreachable";
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        var retries = new RetryLoop(RetryPolicy.Default, store.Timeout);
        TimeBounds? now = Options.Time is { } time ? TimeBounds.Of(time) : null;
        var internals = IStoreInternals.Of(store);
        while ((now ??= await internals.GetTimeAsync().WaitAsync(cancellation).ConfigureAwait(false)) is null)
        {
            var pause = retries.NextPause() ?? throw KvFailures.Of("The reading of the time", new Unavailable(reason));
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }

        return now!.Value;
    }

    internal KvReminder WithMessage(string name, ReminderRow row) =>
        KvReminder.Of(name, row) with { Message = _payloads.Deserialize(row.Type, row.Payload.ToByteArray()) };

    private static string Checked(string name)
    {
        _ = JournalKeys.BytesOf(name, ReminderKeys.NameBytesMax, "reminder's name");
        return name;
    }

    private Func<KvTransaction, Task<bool>> Setting(
        string name, object message, KvSchedule schedule, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        ArgumentNullException.ThrowIfNull(message);
        Checked(name);
        return async transaction =>
        {
            // A handler's transaction goes on to the next event, so the event is read before the first await.
            var (cause, change) = (transaction.Event, new ReminderChange(transaction, Keys, name));
            var now = await NowAsync(cancellation).ConfigureAwait(false);
            await _payloads.LearnLevelAsync(transaction.Store, cancellation).ConfigureAwait(false);
            var (type, bytes) = Serialize(name, message);
            var row = new ReminderRow { Type = type, Payload = ByteString.CopyFrom(bytes), Repeats = schedule.Repeats };
            (row.Id, row.Due) = (Random.Shared.NextInt64(), schedule.FirstAfter(now));
            row.Trace = _payloads.Stored(CallSpans.Current);

            // A place in the past would make the reader of the queue pass over all deleted places again.
            row.AttemptAt = Math.Max(row.Due, now.Earliest.UtcTicks);
            if (cause is null)
            {
                return await change.SetAsync(row).ConfigureAwait(false);
            }

            // The times of a cron expression do not depend on when it is set, so they stay in its IDs.
            var hasAlias = schedule.Repeats is not { Interval: 0 };
            row.Id = row.SetBy = HashOf(name, cause);
            row.Alias = hasAlias ? new() { Due = row.Due, Time = cause.Timestamp } : null;
            var changing = cause.IsReplay ? change.CorrectAsync(row, hasAlias && schedule.IsAt) : change.SetAsync(row);
            return await changing.ConfigureAwait(false);
        };
    }

    /// <summary>It is part of the stored format, and never 0.</summary>
    private long HashOf(string name, HandledEvent cause)
    {
        var text = Invariant($"{Queue}/{cause.SequenceNr}/{cause.Timestamp}/{name.Length}/{name}{cause.PersistenceId}");
        return BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text))) | 1;
    }

    private Task<bool> SetPauseAsync(bool isPaused, CancellationToken cancellation) =>
        TransactAsync(transaction => ReminderChange.SetPauseAsync(transaction, Keys, isPaused), cancellation);

    private (PayloadType Type, byte[] Bytes) Serialize(string name, object message)
    {
        try
        {
            var (type, bytes) = message is Task or Delegate or INoSerializationVerificationNeeded
                ? throw new NotSupportedException($"A {message.GetType().Name} cannot leave its process.")
                : _payloads.Serialize(message);
            return bytes.Length <= MessageBytesMax
                ? (type, bytes)
                : throw new NotSupportedException($"It has {bytes.Length} bytes, and the limit is {MessageBytesMax}.");
        }
        catch (NotSupportedException failure)
        {
            throw new ArgumentException(
                $"The message of the reminder '{QuotedText.Excerpt(name)}' is refused. {failure.Message}",
                nameof(message),
                failure);
        }
    }

    private async Task<bool> TransactAsync(Func<KvTransaction, Task<bool>> body, CancellationToken cancellation)
    {
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        return await store.TransactAsync(body, cancellation).ConfigureAwait(false);
    }

    private async IAsyncEnumerable<KvReminder> RowsAsync(
        KeyRange range, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var store = await StoreAsync(cancellation).ConfigureAwait(false);
        await foreach (var row in store.RowsAsync(new Scan(range), cancellation).ConfigureAwait(false))
        {
            yield return Listed(Keys.NameOfRow(row.Key), ReminderRow.Parser.ParseFrom(row.Value.Span));
        }
    }

    private KvReminder Listed(string name, ReminderRow row)
    {
        try
        {
            return WithMessage(name, row);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return KvReminder.Of(name, row);
        }
    }
}
