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

    [Field("The waiting reminders whose attempts come first.")]
    [JsonRequired]
    public ReminderDocument[] Waiting { get; set; } = [];

    [Field("The first failed reminders, by name.")]
    [JsonRequired]
    public ReminderDocument[] Failed { get; set; } = [];
}

[Document("Reminder", "An occurrence of a reminder, without its message.")]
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
}
