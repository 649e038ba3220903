using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv entity</c> and its verbs, and <c>skv newest-events</c>.</summary>
internal static class EntityVerbs
{
    private static readonly string RowsMax = $"{JournalRoutes.RowsMax}";

    public static Command Create() => new("entity", "Show, export, import, restore or erase a persistent actor's data.")
    {
        Show(),
        TransferVerbs.OfEntity.Export(),
        TransferVerbs.OfEntity.Import(),
        TransferVerbs.OfEntity.Restore(),
        DataRepairVerb.Of("erase", RepairRoutes.EraseEntity),
    };

    public static Command Newest()
    {
        var limit = WholeNumber.Option<int>("--limit", "Print at most this many events.", 1, int.MaxValue, 20);
        var verb = new PageVerb(new(
            "newest-events", JournalRoutes.NewestEvents,
            "Show the newest events of a journal or a tag. The newest comes first."));
        verb.Verb.Command.Options.Add(limit);
        verb.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            var count = arguments.GetValue(limit)!.Value;
            var events = verb.PagesAsync(
                arguments, ContractJson.Types.EventsDocument, (QueryNames.Before, page => page.Next), cancellation,
                (QueryNames.Limit, $"{Math.Min(count, JournalRoutes.RowsMax)}")).SelectMany(page => page.Events);
            if (await PrintAsync(verb, arguments, "Event", events.Take(count)).ConfigureAwait(false) == 0)
            {
                await ErrorOutput.LineAsync("No such event was found.").ConfigureAwait(false);
            }
        });
        return verb.Verb.Command;
    }

    private static Command Show()
    {
        var verb = new PageVerb(new(
            "show",
            JournalRoutes.Events,
            "Show a persistence ID's snapshots and events. JSON is indented, and protobuf is shown by field number. "
            + "With --json, each is a line, and a snapshot has no tags. Exit code 1 if the ID is unknown."));
        verb.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            string? Given(string name) => Uri.EscapeDataString(verb.Verb.ValueOf(arguments, name)!);
            var snapshots = verb.PagesAsync(
                arguments,
                before => JournalRoutes.Snapshots.TargetWith(
                    (QueryNames.Id, Given(QueryNames.Id)), (QueryNames.Journal, Given(QueryNames.Journal)),
                    (QueryNames.Before, before)),
                ContractJson.Types.SnapshotsDocument,
                page => page.Next,
                cancellation);
            await PrintAsync(verb, arguments, "Snapshot", snapshots.SelectMany(page => page.Snapshots))
                .ConfigureAwait(false);
            var from = verb.Verb.ValueOf(arguments, QueryNames.From);
            var pages = verb.PagesAsync(
                arguments, ContractJson.Types.EventsDocument, (QueryNames.From, page => page.Next), cancellation,
                (QueryNames.Limit, RowsMax));
            await foreach (var (number, page) in pages.Index().ConfigureAwait(false))
            {
                if (number == 0 && page.Problem is { } problem)
                {
                    await ErrorOutput.LineAsync(MessageText.Report(problem)).ConfigureAwait(false);
                }

                var deleted = page.Events is [{ Large: null } first, ..] ? first.SequenceNr - 1
                    : page.Events is [] ? page.HighestSequenceNr : 0;
                if (number == 0 && from is null && deleted > 0 && !verb.Report.WantsJson(arguments))
                {
                    await Output.LineAsync($"The events up to {deleted} have been deleted.").ConfigureAwait(false);
                }

                await PrintAsync(verb, arguments, "Event", page.Events.ToAsyncEnumerable()).ConfigureAwait(false);
            }
        });
        return verb.Verb.Command;
    }

    private static async Task<long> PrintAsync(
        PageVerb verb, ParseResult arguments, string kind, IAsyncEnumerable<EventDocument> all)
    {
        var count = 0L;
        await foreach (var one in all.ConfigureAwait(false))
        {
            await verb.Report.PrintAsync(
                arguments, one, ContractJson.Types.EventDocument, _ => PayloadView.Of(kind, one))
                .ConfigureAwait(false);
            count++;
        }

        return count;
    }
}
