using System.Text.Json.Serialization.Metadata;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Journals;

namespace ShardedKv.Node.Endpoints;

/// <summary>The endpoints of <see cref="JournalRoutes"/>.</summary>
internal sealed class JournalEndpoint(HttpSettings settings)
{
    private static readonly Problem BadName =
        new(ProblemTypes.Malformed, $"{QueryNames.Journal} must have {JournalPages.NameRule}.");

    private static readonly Problem NoId =
        new(ProblemTypes.Malformed, $"Name the persistence ID with the parameter {QueryNames.Id}.");

    public Task IdsAsync(Exchange exchange, RequestQuery query) => SendAsync(
        exchange, query, ContractJson.Types.PersistenceIdsDocument,
        pages => pages.IdsAsync(query.TextOf(QueryNames.Prefix) ?? "", AfterIn(query), RowsOf(query)));

    public Task ProjectionsAsync(Exchange exchange, RequestQuery query) => SendAsync(
        exchange, query, ContractJson.Types.ProjectionsDocument,
        pages => pages.ReadAsync(journal => JobPages.ProjectionsAsync(journal, AfterIn(query), RowsOf(query))));

    public Task RemindersAsync(Exchange exchange, RequestQuery query) => SendAsync(
        exchange, query, ContractJson.Types.ReminderQueuesDocument,
        pages => pages.TryAsync(store =>
            JobPages.QueuesAsync(store, query.TextOf(QueryNames.Prefix) ?? "", AfterIn(query), RowsOf(query))));

    public Task EventsAsync(Exchange exchange, RequestQuery query) => SendAsync(
        exchange, query, ContractJson.Types.EventsDocument,
        pages => query.TextOf(QueryNames.Id) is { Length: > 0 } id
            ? pages.EventsAsync(id, query.NumberOf(QueryNames.From) ?? 1, RowsOf(query))
            : Task.FromResult<(EventsDocument?, Problem?)>((null, NoId)));

    private static string? AfterIn(RequestQuery query) =>
        query.TextOf(QueryNames.After) is { Length: > 0 } given ? given : null;

    private static int RowsOf(RequestQuery query) => (int?)query.NumberOf(QueryNames.Limit) ?? JournalRoutes.UsualRows;

    private async Task SendAsync<T>(
        Exchange exchange, RequestQuery query, JsonTypeInfo<T> type, Func<JournalPages, Task<(T?, Problem?)>> read)
        where T : class
    {
        var journal = query.TextOf(QueryNames.Journal) ?? JournalRoutes.UsualJournal;
        if (!JournalPages.IsName(journal))
        {
            await exchange.ProblemAsync(BadName).ConfigureAwait(false);
            return;
        }

        var store = new MeteredStore(exchange.Store, exchange.Memory, settings.Deadline);
        var pages = new JournalPages(store, journal, query.Timeout ?? settings.Deadline, exchange.Gone);
        var (page, problem) = await read(pages).ConfigureAwait(false);
        await InspectionEndpoint.AnswerAsync(exchange, page, type, () => problem!).ConfigureAwait(false);
    }
}
