using System.CommandLine;
using System.Diagnostics;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Data;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv data</c> and <c>skv collections</c>, which say what an application has stored.</summary>
internal static class DataVerbs
{
    private static readonly TimeSpan MeasuringPause = TimeSpan.FromMilliseconds(200);

    public static Command Data() => Create(
        new(
            "data",
            JournalRoutes.Data,
            "List the journals, projections, collections and queues. Their sizes are estimates, before compression. It "
            + "waits for them until the timeout.",
            QueryNames.Name),
        null,
        all => all.Items is []
            ? "The store has no journal, collection or queue that you may read. 'skv keys' lists the plain keys.\n"
            : TextTable.Of(["KIND", "NAME", "SIZE", "CONTENT", "PROBLEM"], all.Items.SelectMany(RowsOf)));

    public static Command Collections() => Create(
        new(
            "collections", JournalRoutes.Data,
            "List the collections. Shows their indexes, and what is wrong with them.",
            QueryNames.Kind, QueryNames.Name),
        "collection",
        all => all.Items is []
            ? "The store has no collections.\n"
            : TextTable.Of(
                ["COLLECTION", "LAYOUT", "INDEX", "KIND", "STATE", "PROBLEM"], all.Items.SelectMany(IndexRowsOf)));

    /// <param name="kind">Null lists all kinds, and waits for their sizes.</param>
    private static Command Create(RouteVerb route, string? kind, Func<DataDocument, string> table)
    {
        var verb = new PageVerb(route);
        route.Command.SetAction(async (arguments, cancellation) =>
        {
            var (began, all) = (Stopwatch.GetTimestamp(), await ReadAsync().ConfigureAwait(false));
            var measured = all.Items.Where(item => item.Measuring is null).Select(item => (item.Kind, item.Name))
                .ToHashSet();
            while (kind is null && measured.Count < all.Items.Length
                && Stopwatch.GetElapsedTime(began) < verb.Report.Timeout(arguments))
            {
                await Task.Delay(MeasuringPause, cancellation).ConfigureAwait(false);
                all = await ReadAsync().ConfigureAwait(false);
                measured.UnionWith(
                    all.Items.Where(item => item.Measuring is null).Select(item => (item.Kind, item.Name)));
            }

            await verb.Report.PrintAsync(arguments, all, ContractJson.Types.DataDocument, table).ConfigureAwait(false);

            async Task<DataDocument> ReadAsync() => new()
            {
                Items = await verb.PagesAsync(
                        arguments, ContractJson.Types.DataDocument, (QueryNames.After, page => page.Next), cancellation,
                        (QueryNames.Kind, kind), (QueryNames.Limit, $"{JournalRoutes.RowsMax}"))
                    .SelectMany(page => page.Items).ToArrayAsync(cancellation).ConfigureAwait(false),
            };
        });
        return route.Command;
    }

    private static IEnumerable<string[]> RowsOf(DataItemDocument item)
    {
        var indexes = item.Indexes ?? [];
        var content = item.Kind switch
        {
            "journal" => $"{Counted(item.Count, "persistence ID")}, {Counted(item.Events, "event")} written",
            "queue" => $"{Counted(item.Count, "reminder")} waiting",
            _ => Counted(item.Count, "value")
                + (indexes is [] ? "" : $", indexed by {string.Join(", ", indexes.Select(one => one.Name))}"),
        };
        var problem = item.Failed > 0 ? $"{item.Failed} failed"
            : item is { Kind: "journal", Problem: { } ofJournal } ? MessageText.Cell(ofJournal)
            : item.Problem is not null || indexes.Any(one => !one.Complete || one.Problem is not null)
                ? "see 'skv collections'"
            : "";
        return (item.Projections ?? []).Select(one => (string[])
            [
                "projection", one.Name, "",
                $"of the journal {item.Name}, at offset {one.Offset}, lag {Cells.Time(one.LagMs)}",
                (one.Error ?? one.Warning) is not null ? "see 'skv projection show'" : one.Paused ? "paused" : "",
            ])
            .Prepend([item.Kind, MessageText.Cell(item.Name), Cells.Size(item.Bytes), content, problem]);
    }

    private static string Counted(long? count, string one) =>
        count is { } known ? DataCall.Counted(known, one) : $"? {one}s";

    private static IEnumerable<string[]> IndexRowsOf(DataItemDocument item) =>
        (item.Indexes ?? []).Cast<IndexDocument?>().DefaultIfEmpty().Select(index => (string[])
        [
            MessageText.Cell(item.Name),
            item.Layout ?? "",
            MessageText.Cell(index?.Name ?? ""),
            MessageText.Cell(index?.Kind ?? ""),
            index is null ? ""
                : index.Complete ? "complete"
                : index.Missing is { } left ? $"building, {left} {(left == 1 ? "value" : "values")} left"
                : "building",
            MessageText.Cell($"{index?.Problem} {item.Problem}".Trim()),
        ]);
}
