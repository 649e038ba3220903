using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("ReminderQueues", "One page of the queues that have waiting or failed reminders.")]
internal sealed class ReminderQueuesDocument
{
    [Field("The queues.")]
    [JsonRequired]
    public ReminderQueueDocument[] Queues { get; set; } = [];

    [Field("Pass this as `after` to get the next page. Absent on the last page.")]
    public string? Next { get; set; }
}

[Document("ReminderQueue", "The first reminders of a queue.")]
internal sealed class ReminderQueueDocument
{
    [Field("The queue's name.")]
    [JsonRequired]
    public string Queue { get; set; } = "";

    [Field("How long its first attempt has been due by this node's clock, or 0.")]
    [JsonRequired]
    public long OverdueMs { get; set; }

    [Field("The number of all its failed reminders.")]
    [JsonRequired]
    public long FailedCount { get; set; }

    [Field("Pass this to a retry of all failed reminders, which is then refused if their number has changed.")]
    public long? Revision { get; set; }

    [Field("The number of all its waiting reminders. Absent if they are too many to count in a second.")]
    public long? WaitingCount { get; set; }

    [Field("Pass this as `offset` to get the queue's next reminders. Absent on the last page.")]
    public long? NextOffset { get; set; }

    [Field("True while the queue is paused.")]
    public bool? Paused { get; set; }

    [Field("The waiting reminders whose attempts come first.")]
    [JsonRequired]
    public ReminderDocument[] Waiting { get; set; } = [];

    [Field("The first failed reminders, by name.")]
    [JsonRequired]
    public ReminderDocument[] Failed { get; set; } = [];
}

[Document("Reminder", "An occurrence of a reminder.")]
internal sealed class ReminderDocument
{
    [Field("The reminder's name.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("When the occurrence falls due.")]
    [JsonRequired]
    public DateTimeOffset DueAt { get; set; }

    [Field("Its interval, or its cron expression and time zone. Absent if it fires once.")]
    public string? Repeats { get; set; }

    [Field("How many deliveries have failed.")]
    [JsonRequired]
    public int Failures { get; set; }

    [Field("Why the last of them has failed.")]
    public string? Error { get; set; }

    [Field("Its message. A list of reminders leaves it out.")]
    public PayloadDocument? Message { get; set; }
}

[Document("ReminderDetail", "The occurrences of one reminder.")]
internal sealed class ReminderDetailDocument
{
    [Field("True while its queue is paused.")]
    [JsonRequired]
    public bool Paused { get; set; }

    [Field("Its next occurrence, and the failed ones that are being retried.")]
    [JsonRequired]
    public ReminderDocument[] Waiting { get; set; } = [];

    [Field("The occurrences that have used up their attempts.")]
    [JsonRequired]
    public ReminderDocument[] Failed { get; set; } = [];

    [Field("Pass this to a repair, to change nothing newer.")]
    public long? Revision { get; set; }
}

[Document("Projections", "One page of a journal's projections, by name.")]
internal sealed class ProjectionsDocument
{
    [Field("The projections. A journal that does not exist has none.")]
    [JsonRequired]
    public ProjectionDocument[] Projections { get; set; } = [];

    [Field("Pass this as `after` to get the next page. Absent on the last page.")]
    public string? Next { get; set; }
}

[Document("Projection", "How far a projection has got.")]
internal sealed class ProjectionDocument
{
    [Field("The projection's name.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("Whether it waits to be resumed.")]
    [JsonRequired]
    public bool Paused { get; set; }

    [Field("It has handled all of its events up to this offset.")]
    [JsonRequired]
    public long Offset { get; set; }

    [Field("The age of the first event after that offset, or 0 if there is none.")]
    [JsonRequired]
    public long LagMs { get; set; }

    [Field("The error that keeps it from going on.")]
    public string? Error { get; set; }

    [Field("Why its read model may be incomplete or wrong although it goes on.")]
    public string? Warning { get; set; }

    [Field("How much of the journal a rebuild has replayed. At 100 it replaces the old model. Absent if none runs.")]
    public int? RebuiltPercent { get; set; }
}

[Document("ProjectionDetail", "A projection's definition, and what stops it.")]
internal sealed class ProjectionDetailDocument
{
    [Field("How far it has got.")]
    [JsonRequired]
    public ProjectionDocument Status { get; set; } = new();

    [Field("The tag that it follows. Absent if it gets all events.")]
    public string? Tag { get; set; }

    [Field("What the keys and collections of its read model begin with. Absent if it names none.")]
    public string? ReadModelPrefix { get; set; }

    [Field("The version of the members that run it.")]
    public int Version { get; set; }

    [Field("Pass this to a repair, to change nothing newer.")]
    public long? Revision { get; set; }

    [Field("The number of its slices.")]
    [JsonRequired]
    public int Slices { get; set; }

    [Field("The errors that hold up its slices.")]
    [JsonRequired]
    public FailedEventDocument[] Stops { get; set; } = [];

    [Field("One page of the events that it has skipped, in the order of their offsets and without their content.")]
    [JsonRequired]
    public FailedEventDocument[] Skipped { get; set; } = [];

    [Field("Pass this as `from` to get the next page of those. Absent on the last page.")]
    public long? Next { get; set; }
}

[Document("FailedEvent", "An error of a projection, and the event that has caused it.")]
internal sealed class FailedEventDocument
{
    [Field("The error. One that stops the projection has the exception's stack trace and inner exceptions.")]
    [JsonRequired]
    public string Error { get; set; } = "";

    [Field("The event. Absent if the error is about none.")]
    public EventDocument? Event { get; set; }

    [Field("When the event was skipped.")]
    public DateTimeOffset? SkippedAt { get; set; }
}
