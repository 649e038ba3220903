using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Node.Journals;

/// <summary>Reads the documents about reminders and projections.</summary>
internal static class JobPages
{
    public static async Task<ProjectionsDocument> ProjectionsAsync(JournalBrowser journal, string? after, int count)
    {
        var found = await journal.ProjectionsAsync(after).Take(count + 1).ToListAsync().ConfigureAwait(false);
        return new ProjectionsDocument
        {
            Projections = [.. found.Take(count).Select(DocumentOf)],
            Next = found.Count > count ? found[count - 1].Name : null,
        };
    }

    public static async Task<ReminderQueuesDocument> QueuesAsync(
        StoreCalls store, string prefix, string? after, int count)
    {
        var page = new ReminderQueuesDocument();
        await foreach (var queue in ReminderRows.QueuesAsync(store, prefix, after).ConfigureAwait(false))
        {
            if (page.Queues.Length == JournalRoutes.QueuesMax)
            {
                page.Next = page.Queues[^1].Queue;
                break;
            }

            page.Queues = [.. page.Queues, await QueueAsync(store, queue, count).ConfigureAwait(false)];
        }

        return page;
    }

    private static async Task<ReminderQueueDocument> QueueAsync(StoreCalls store, string queue, int count)
    {
        var rows = new ReminderRows(store, new ReminderKeys(queue));
        var (_, overdue, failed, _) = await rows.MeasureAsync(DateTime.UtcNow.Ticks).ConfigureAwait(false);
        return new ReminderQueueDocument
        {
            Queue = queue,
            OverdueMs = (long)overdue.TotalMilliseconds,
            FailedCount = failed,
            Waiting = await FirstAsync(areFailed: false).ConfigureAwait(false),
            Failed = await FirstAsync(areFailed: true).ConfigureAwait(false),
        };

        ValueTask<ReminderDocument[]> FirstAsync(bool areFailed) =>
            rows.ListAsync(areFailed).Take(count).Select(DocumentOf).ToArrayAsync();
    }

    private static ProjectionDocument DocumentOf(KvProjectionStatus status) => new()
    {
        Name = status.Name,
        Paused = status.IsPaused,
        Offset = status.Offset,
        LagMs = (long)Math.Ceiling(status.Lag.TotalMilliseconds),
        Error = status.Error,
        Warning = status.Warning,
    };

    private static ReminderDocument DocumentOf(KvReminder reminder) => new()
    {
        Name = reminder.Name,
        DueAt = reminder.DueAt,
        Repeats = reminder.Repeats,
        Failures = reminder.Failures,
        Error = reminder.Error,
    };
}
