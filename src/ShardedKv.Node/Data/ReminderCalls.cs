using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Reminders;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Lists, shows, retries, runs and cancels reminders, and pauses their queues.</summary>
internal static class ReminderCalls
{
    private const int ChangesAtOnce = 64;

    private static readonly TimeSpan CountingMax = TimeSpan.FromSeconds(1);

    public static async Task<ReminderQueuesDocument> ListAsync(DataCall call)
    {
        // A caller without a grant on any queue is refused, and does not get an empty list.
        var hasQueues = call.Caller.Rights.Grants.Any(
            grant => grant.Rights.HasFlag(KeyRights.Read) && DataPart.Of(grant) is { Kind: DataPart.QueueKind });
        var queues = ReminderRows.QueuesAsync(
            hasQueues ? call.Unchecked : call.Store, call[QueryNames.Prefix] ?? "", call[QueryNames.After]);
        var page = new ReminderQueuesDocument();
        await foreach (var queue in queues.Where(queue => call.MayRead(DataPart.Queue(queue))).ConfigureAwait(false))
        {
            if (page.Queues.Length == JournalRoutes.QueuesMax)
            {
                page.Next = page.Queues[^1].Queue;
                break;
            }

            page.Queues = [.. page.Queues, await QueueAsync(call, queue).ConfigureAwait(false)];
        }

        return page;
    }

    public static async Task<ReminderDetailDocument> ShowAsync(DataCall call)
    {
        var (keys, name) = (call.Queue(), NameIn(call));
        var detail = new ReminderDetailDocument
        {
            Revision = await call.View.TransactAsync(attempt => RevisionAsync(call, attempt), call.Cancellation)
                .ConfigureAwait(false),
            Paused = await call.Store.GetAsync(keys.Paused).ConfigureAwait(false) is not null,
            Waiting = await OccurrencesAsync(keys.Waiting).ConfigureAwait(false),
            Failed = await OccurrencesAsync(keys.Failed).ConfigureAwait(false),
        };
        return detail is { Waiting: [], Failed: [] }
            ? throw Missing($"The queue '{call[QueryNames.Queue]}' has no reminder named {Quoted(name)}.")
            : detail;

        ValueTask<ReminderDocument[]> OccurrencesAsync(Func<string, Key> keyOf) =>
            RowsAsync(call, keys, KeyRange.Only(keyOf(name)))
                .Concat(RowsAsync(call, keys, KeyRange.Prefix(keyOf(ReminderKeys.ExtraOf(name, "")))))
                .Select(one => DocumentOf(KvReminder.Of(one.Name, one.Row), one.Row)).ToArrayAsync();
    }

    public static async Task<RepairDocument> RetryAsync(DataCall call)
    {
        var (keys, name) = (call.Queue(), call.TextOf(QueryNames.Name) is null ? null : NameIn(call));
        call.BeginStep("retrying");
        var count = name is null ? await RetryAllAsync(call, keys).ConfigureAwait(false)
            : await ChangeAsync(call, change => change.RetryAsync()).ConfigureAwait(false) ? 1
            : 0;
        return count > 0
            ? new() { Count = count, Message = $"{Counted(count, "reminder")} will be delivered again." }
            : throw Missing($"The queue '{call[QueryNames.Queue]}' has no failed "
                + $"reminder{(name is null ? "" : $" named {Quoted(name)}")}.");
    }

    /// <returns>The number of those that had failed.</returns>
    private static async Task<long> RetryAllAsync(DataCall call, ReminderKeys keys)
    {
        if (call.NumberOf(QueryNames.Revision) is { } seen
            && await new ReminderRows(call.Store, keys).MeasureAsync(DateTime.UtcNow.Ticks).ConfigureAwait(false)
                is var (_, _, now, _) && now != seen)
        {
            throw Refused(
                $"Nothing was changed, because the queue has changed meanwhile. It has {Counted(now, "failed reminder")}.");
        }

        var failed = new Scan(KeyRange.Prefix(keys.Failed(""))) { Content = ScanContent.Keys };
        var names = call.View.RowsAsync(failed, call.Cancellation)
            .Select(row => ReminderKeys.OwnerOf(keys.NameOfRow(row.Key))).Distinct();
        var count = 0L;
        await foreach (var some in names.Chunk(ChangesAtOnce).ConfigureAwait(false))
        {
            var changes = some.Select(one =>
                call.View.TransactAsync(attempt => new ReminderChange(attempt, keys, one).RetryAsync(), call.Cancellation));
            count += (await Task.WhenAll(changes).ConfigureAwait(false)).Count(isChanged => isChanged);
        }

        return count;
    }

    public static async Task<RepairDocument> RunAsync(DataCall call)
    {
        var (detail, name) = (await ShowAsync(call).ConfigureAwait(false), Quoted(NameIn(call)));
        var next = detail.Waiting.FirstOrDefault()
            ?? throw Refused($"The reminder {name} has failed, and nothing of it waits. Retry it instead.");
        var when = detail.Paused ? "as soon as its queue is resumed" : "now";
        call.Confirm(
            next is { Repeats: not null, Failures: 0 } && next.DueAt > DateTimeOffset.UtcNow
                ? $"The reminder {name} will be delivered {when}, and again at {next.DueAt:u} as planned."
                : $"The reminder {name}, which is due at {next.DueAt:u}, will be delivered {when} instead.",
            detail.Revision);
        await ChangeAsync(call, change => change.RunNowAsync(DateTime.UtcNow.Ticks)).ConfigureAwait(false);
        return new() { Count = 1, Message = $"The reminder {name} will be delivered {when}." };
    }

    public static async Task<RepairDocument> CancelAsync(DataCall call)
    {
        var (detail, name) = (await ShowAsync(call).ConfigureAwait(false), Quoted(NameIn(call)));
        call.Confirm(
            $"This deletes the reminder {name} with its message. "
            + (detail.Waiting is [var next, ..] ? $"It is due at {next.DueAt:u}. " : "")
            + (detail.Waiting is [{ Repeats: { } repeats }, ..] ? $"It repeats: {repeats}. " : "")
            + (detail.Failed is [] ? "" : $"It has {Counted(detail.Failed.Length, "failed occurrence")}."),
            detail.Revision);
        return await ChangeAsync(call, change => change.CancelAsync(searches: true)).ConfigureAwait(false)
            ? new() { Count = 1, Message = $"The reminder {name} has been deleted." }
            : throw Missing($"The reminder {name} has just been delivered or cancelled.");
    }

    public static async Task<RepairDocument> SetPauseAsync(DataCall call, bool isPaused)
    {
        var (keys, queue) = (call.Queue(), call[QueryNames.Queue]!);
        if (await call.Store.FirstAsync(new Scan(ReminderKeys.OfQueues(queue + "}"))).ConfigureAwait(false) is null)
        {
            throw Missing($"No queue named '{queue}' has reminders or is paused.");
        }

        await call.View
            .TransactAsync(attempt => ReminderChange.SetPauseAsync(attempt, keys, isPaused), call.Cancellation)
            .ConfigureAwait(false);
        return new() { Count = 1, Message = $"The queue '{queue}' {(isPaused ? "is paused" : "has been resumed")}." };
    }

    private static string NameIn(DataCall call)
    {
        var name = call.TextOf(QueryNames.Name)!;
        _ = JournalKeys.BytesOf(name, ReminderKeys.NameBytesMax, "reminder's name");
        return name;
    }

    private static Task<bool> ChangeAsync(DataCall call, Func<ReminderChange, Task<bool>> change) =>
        call.View.TransactAsync(
            async attempt =>
            {
                var now = await RevisionAsync(call, attempt).ConfigureAwait(false);
                return (call.NumberOf(QueryNames.Revision) ?? now) == now
                    ? await change(new(attempt, call.Queue(), NameIn(call))).ConfigureAwait(false)
                    : throw Refused(
                        $"Nothing was changed, because the reminder {Quoted(NameIn(call))} has changed meanwhile. Look "
                        + "at it again.");
            },
            call.Cancellation);

    /// <summary>It rises when the reminder is set, is delivered or fails.</summary>
    private static async Task<long> RevisionAsync(DataCall call, KvTransaction attempt)
    {
        var (keys, name) = (call.Queue(), NameIn(call));
        var rows = await Task.WhenAll(attempt.ReadAsync(keys.Waiting(name)), attempt.ReadAsync(keys.Failed(name)))
            .ConfigureAwait(false);
        return rows.Max(row => row?.Revision.Value ?? 0);
    }

    private static IAsyncEnumerable<(string Name, ReminderRow Row)> RowsAsync(
        DataCall call, ReminderKeys keys, KeyRange range) => call.Store.PagesAsync(
            new Scan(range) { Limit = call.Limit })
        .SelectMany(
            rows => rows.Select(row => (keys.NameOfRow(row.Key), ReminderRow.Parser.ParseFrom(row.Value.Span))));

    private static async Task<ReminderQueueDocument> QueueAsync(DataCall call, string queue)
    {
        var keys = new ReminderKeys(queue);
        var rows = new ReminderRows(call.Store, keys);
        var (_, overdue, failed, isPaused) = await rows.MeasureAsync(DateTime.UtcNow.Ticks).ConfigureAwait(false);
        var (offset, count) = ((int)(call.NumberOf(QueryNames.Offset) ?? 0), new Scan(keys.Places.All));
        var all = await call.View.AskAsync(count with { Content = ScanContent.Count }, CountingMax, call.Cancellation)
            .ConfigureAwait(false);
        var waitingPage = await FirstAsync(areFailed: false).ConfigureAwait(false);
        var failedPage = await FirstAsync(areFailed: true).ConfigureAwait(false);
        return new ReminderQueueDocument
        {
            Queue = queue,
            OverdueMs = (long)overdue.TotalMilliseconds,
            FailedCount = failed,
            Revision = failed,
            Paused = isPaused ? true : null,
            WaitingCount = (all as Scanned)?.Count,
            NextOffset = Math.Max(waitingPage.Length, failedPage.Length) > call.Limit ? offset + call.Limit : null,
            Waiting = [.. waitingPage.Take(call.Limit)],
            Failed = [.. failedPage.Take(call.Limit)],
        };

        ValueTask<ReminderDocument[]> FirstAsync(bool areFailed) => (call[QueryNames.Name] is { } start
                ? RowsAsync(call, keys, KeyRange.Prefix(areFailed ? keys.Failed(start) : keys.Waiting(start)))
                    .Select(one => KvReminder.Of(one.Name, one.Row))
                : rows.ListAsync(areFailed))
            .Skip(offset).Take(call.Limit + 1).Select(one => DocumentOf(one, null)).ToArrayAsync();
    }

    private static ReminderDocument DocumentOf(KvReminder reminder, ReminderRow? row) => new()
    {
        Name = reminder.Name,
        DueAt = reminder.DueAt,
        Repeats = reminder.Repeats,
        Failures = reminder.Failures,
        Error = reminder.Error,
        Message = row is null
            ? null
            : PayloadText.Fill(new PayloadDocument(), row.Payload.Memory, KvReminders.MessageBytesMax, row.Type),
    };
}
