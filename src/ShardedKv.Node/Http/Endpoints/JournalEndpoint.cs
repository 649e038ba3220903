using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Http;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Journals;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary>The endpoints of <see cref="JournalRoutes"/>.</summary>
internal sealed class JournalEndpoint(HttpSettings settings)
{
    public async Task HandleAsync(Exchange exchange, RequestTarget target)
    {
        if (JournalQuery.Parse(target, out var query) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        var store = new MeteredStore(exchange.Store, exchange.Memory, settings.Deadline);
        var pages = new JournalPages(store, query.Journal, query.Timeout ?? settings.Deadline, exchange.Gone);
        if (ReferenceEquals(target.Route, JournalRoutes.Ids))
        {
            var ids = await pages.IdsAsync(query.Prefix, query.After, query.Limit).ConfigureAwait(false);
            await SendAsync(exchange, ids, ContractJson.Types.PersistenceIdsDocument).ConfigureAwait(false);
        }
        else
        {
            var events = await pages.EventsAsync(query.Id, query.From, query.Limit).ConfigureAwait(false);
            await SendAsync(exchange, events, ContractJson.Types.EventsDocument).ConfigureAwait(false);
        }
    }

    private static async Task SendAsync<T>(Exchange exchange, (T? Page, Problem? Problem) read, JsonTypeInfo<T> type)
        where T : class
    {
        if (read.Page is { } page)
        {
            await exchange.ContentAsync(ContractJson.Line(page, type), "application/json").ConfigureAwait(false);
        }
        else
        {
            await exchange.ProblemAsync(read.Problem!).ConfigureAwait(false);
        }
    }
}
