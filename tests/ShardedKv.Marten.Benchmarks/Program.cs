// An application of Marten. The benchmark "peers" starts it with a connection string, and sends it orders.
using JasperFx;
using Marten;
using Npgsql;
using ShardedKv.EndToEnd.Benchmarks.Peers;
using ShardedKv.MartenPeer;

await using var server = NpgsqlDataSource.Create(args[0]);
var models = new MartenModels(server);
await LoadOrders.ServeAsync(order => order.Operation.Split('-') is ["models", var step]
    ? models.RunAsync(step, order)
    : DocumentLoad.RunAsync(order, values => new MartenLoad(server, values)));

/// <summary>IDs are stored one higher, because Marten takes a zero for a missing ID.</summary>
internal sealed class MartenLoad(NpgsqlDataSource server, int values) : DocumentLoad(values)
{
    private readonly DocumentStore _store = DocumentStore.For(options =>
    {
        options.Connection(server);
        options.DatabaseSchemaName = $"size_{values}";
        options.Schema.For<Invoice>().Index(invoice => invoice.Customer).Index(invoice => invoice.Number);
        options.Schema.For<Post>().Index(post => post.Author).Index(post => post.Created).GinIndexJsonData();
        options.Schema.For<User>().UniqueIndex(user => user.Email);
        options.Schema.For<Account>().UseOptimisticConcurrency(true);
    });

    protected override Task CreateAsync() => _store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();

    protected override Task AddAsync(Invoice[] invoices) =>
        _store.BulkInsertAsync(
            [.. invoices.Select(invoice => invoice with { Id = invoice.Id + 1 })], batchSize: FilledAtOnce);

    protected override Task AddAsync(Post[] posts) =>
        _store.BulkInsertAsync([.. posts.Select(post => post with { Id = post.Id + 1 })], batchSize: FilledAtOnce);

    protected override async Task AddAsync(Account[] accounts)
    {
        await using var session = _store.LightweightSession();
        session.StoreObjects(accounts.Select(account => account with { Id = account.Id + 1 }));
        await session.SaveChangesAsync();
    }

    /// <summary>Marten adds an index by such a statement.</summary>
    protected override Task BuildIndexAsync() =>
        ExecuteAsync($"create index concurrently on size_{Values}.mt_doc_invoice (((data ->> 'Id')::integer))");

    protected override Task AnalyzeAsync() => ExecuteAsync("vacuum analyze");

    protected override async Task PutAsync(Invoice invoice)
    {
        await using var session = _store.LightweightSession();
        session.Store(invoice with { Id = invoice.Id + 1 });
        await session.SaveChangesAsync();
    }

    protected override async Task PutAsync(User user)
    {
        await using var session = _store.LightweightSession();
        session.Store(user with { Id = user.Id + 1 });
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

    protected override async Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax, int offset)
    {
        await using var session = _store.QuerySession();
        return await session.Query<Invoice>().Where(invoice => invoice.Number <= numberMax)
            .OrderByDescending(invoice => invoice.Number).Skip(offset).Take(RangeLength).ToListAsync();
    }

    protected override async Task<long> CountAsync(int from, int to)
    {
        await using var session = _store.QuerySession();
        return await session.Query<Invoice>().CountAsync(invoice => invoice.Number >= from && invoice.Number < to);
    }

    protected override async Task<(IReadOnlyList<Post> Page, long Total)> ListAsync(
        string? tag, string[] authors, int offset)
    {
        await using var session = _store.QuerySession();
        IQueryable<Post> query = session.Query<Post>();
        query = tag is null ? query : query.Where(post => post.Tags.Contains(tag));
        query = authors is [] ? query : query.Where(post => post.Author.IsOneOf(authors));
        return (await query.OrderByDescending(post => post.Created).Skip(offset).Take(RangeLength).ToListAsync(),
            await query.CountAsync());
    }

    /// <summary>The accounts are written in the order of their IDs, so that transfers do not deadlock.</summary>
    protected override async Task TransferAsync(SortedDictionary<int, int> amounts)
    {
        while (true)
        {
            await using var session = _store.LightweightSession();
            var accounts = await session.LoadManyAsync<Account>(amounts.Keys.Select(id => id + 1));
            foreach (var account in accounts.OrderBy(one => one.Id))
            {
                session.Store(account with { Balance = account.Balance + amounts[account.Id - 1] });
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

    private async Task ExecuteAsync(string text)
    {
        await using var command = server.CreateCommand(text);
        await command.ExecuteNonQueryAsync();
    }

    private static bool IsConflict(Exception failure) =>
        failure is ConcurrencyException || (failure is AggregateException all && all.InnerExceptions.All(IsConflict));
}
