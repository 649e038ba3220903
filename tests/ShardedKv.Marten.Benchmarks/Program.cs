// An application of Marten. The benchmark "peers" starts it with a connection string, and sends it orders.
using JasperFx;
using Marten;
using Npgsql;
using ShardedKv.EndToEnd.Benchmarks.Peers;

await using var server = NpgsqlDataSource.Create(args[0]);
await LoadOrders.ServeAsync(order => DocumentLoad.RunAsync(order, values => new MartenLoad(server, values)));

/// <summary>IDs are stored one higher, because Marten takes a zero for a missing ID.</summary>
internal sealed class MartenLoad(NpgsqlDataSource server, int values) : DocumentLoad(values)
{
    private readonly DocumentStore _store = DocumentStore.For(options =>
    {
        options.Connection(server);
        options.DatabaseSchemaName = $"size_{values}";
        options.Schema.For<Invoice>().Index(invoice => invoice.Customer).Index(invoice => invoice.Number);
        options.Schema.For<Account>().UseOptimisticConcurrency(true);
    });

    protected override Task CreateAsync() => _store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();

    protected override async Task AddAsync(Invoice[] invoices, Account[] accounts)
    {
        await using var session = _store.LightweightSession();
        session.StoreObjects(invoices.Select(invoice => invoice with { Id = invoice.Id + 1 }));
        session.StoreObjects(accounts.Select(account => account with { Id = account.Id + 1 }));
        await session.SaveChangesAsync();
    }

    protected override async Task AnalyzeAsync()
    {
        await using var command = server.CreateCommand("vacuum analyze");
        await command.ExecuteNonQueryAsync();
    }

    protected override async Task PutAsync(Invoice invoice)
    {
        await using var session = _store.LightweightSession();
        session.Store(invoice with { Id = invoice.Id + 1 });
        await session.SaveChangesAsync();
    }

    protected override async Task<Invoice?> GetAsync(int id)
    {
        await using var session = _store.QuerySession();
        return await session.LoadAsync<Invoice>(id + 1);
    }

    protected override async Task<IReadOnlyList<Invoice>> FindAsync(string customer)
    {
        await using var session = _store.QuerySession();
        return await session.Query<Invoice>().Where(invoice => invoice.Customer == customer).ToListAsync();
    }

    protected override async Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax)
    {
        await using var session = _store.QuerySession();
        return await session.Query<Invoice>().Where(invoice => invoice.Number <= numberMax)
            .OrderByDescending(invoice => invoice.Number).Take(RangeLength).ToListAsync();
    }

    /// <summary>The accounts are written in the order of their IDs, so that transfers do not deadlock.</summary>
    protected override async Task TransferAsync(int payer, int payee)
    {
        while (true)
        {
            await using var session = _store.LightweightSession();
            foreach (var account in (await session.LoadManyAsync<Account>(payer + 1, payee + 1)).OrderBy(one => one.Id))
            {
                session.Store(account with { Balance = account.Balance + (account.Id == payer + 1 ? -1 : 1) });
            }

            try
            {
                await session.SaveChangesAsync();
                return;
            }
            catch (Exception failure) when (IsConflict(failure))
            {
                // Another transfer has changed one of the accounts, so this one starts again.
            }
        }
    }

    protected override async Task<long> SumOfBalancesAsync()
    {
        await using var session = _store.QuerySession();
        return await session.Query<Account>().SumAsync(account => account.Balance);
    }

    private static bool IsConflict(Exception failure) =>
        failure is ConcurrencyException || (failure is AggregateException all && all.InnerExceptions.All(IsConflict));
}
