using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Invoices in a collection without a hash tag, and accounts as keys.</summary>
internal sealed class CollectionLoad(IKvStore store, int values) : DocumentLoad(values)
{
    private static readonly KvIndex<Invoice, string> ByCustomer = new("customer", invoice => invoice.Customer);
    private static readonly KvIndex<Invoice, int> ByNumber = new("number", invoice => invoice.Number);
    private static readonly KvIndex<Invoice, int> ById = new("id", invoice => invoice.Id);
    private static readonly KvIndex<Post, string> ByAuthor = new("author", post => post.Author);
    private static readonly KvMultiIndex<Post, string> ByTag = new("tags", post => post.Tags);
    private static readonly KvIndex<Post, long> ByCreated = new("created", post => post.Created);
    private static readonly KvIndex<User, string> ByEmail = new("email", user => user.Email) { IsUnique = true };

    private readonly KvCollection<User> _users = new($"users-{values}", ByEmail);
    private readonly KvCollection<Invoice> _invoices = new($"invoices-{values}", ByCustomer, ByNumber);
    private readonly KvCollection<Post> _posts = new($"posts-{values}", ByAuthor, ByTag, ByCreated);

    private string Accounts => $"accounts-{Values}/";

    private IKvStore Patient => store.WithTimeout(TimeSpan.FromMinutes(1));

    protected override Task AddAsync(Invoice[] invoices) =>
        _invoices.PutManyAsync(Patient, invoices, invoice => $"{invoice.Id}");

    protected override Task AddAsync(Post[] posts) => _posts.PutManyAsync(Patient, posts, post => $"{post.Id}");

    protected override Task AddAsync(Account[] accounts) =>
        Task.WhenAll(accounts.Select(account => Patient.PutAsync($"{Accounts}{account.Id}", account)));

    protected override Task BuildIndexAsync() =>
        new KvCollection<Invoice>(_invoices.Name, ByCustomer, ByNumber, ById).BuildIndexesAsync(Patient);

    protected override Task PutAsync(Invoice invoice) => _invoices.PutAsync(store, $"{invoice.Id}", invoice);

    protected override Task PutAsync(User user) => _users.PutAsync(store, $"{user.Id}", user);

    protected override Task<Invoice?> GetAsync(int id) => _invoices.GetAsync(store, $"{id}");

    protected override async Task<IReadOnlyList<Invoice>> FindAsync(string customer) =>
        await _invoices.FindAsync(store, ByCustomer.Is(customer)).Select(found => found.Value).ToListAsync();

    protected override async Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax, int offset)
    {
        var page = await _invoices.FindPageAsync(
            store, ByNumber.AtMost(numberMax).Descending(), new KvPaging(RangeLength) { Offset = offset });
        return [.. page.Entries.Select(found => found.Value)];
    }

    protected override Task<long> CountAsync(int from, int to) =>
        _invoices.CountAsync(store, ByNumber.Between(from, to - 1));

    protected override async Task<(IReadOnlyList<Post> Page, long Total)> ListAsync(
        string? tag, string[] authors, int offset)
    {
        var query = ByCreated.All().Descending();
        query = tag is null ? query : query.And(ByTag.Is(tag));
        query = authors is [] ? query : query.And(ByAuthor.IsAnyOf(authors));
        var page = await _posts.FindPageAsync(store, query, KvPaging.Page((offset / RangeLength) + 1, RangeLength));
        return ([.. page.Entries.Select(found => found.Value)], page.Total!.Value);
    }

    protected override Task TransferAsync(SortedDictionary<int, int> amounts) =>
        store.TransactAsync(async transaction =>
        {
            foreach (var (id, amount) in amounts)
            {
                var account = await transaction.GetAsync<Account>($"{Accounts}{id}");
                transaction.Put($"{Accounts}{id}", account! with { Balance = account.Balance + amount });
            }
        });

    protected override async Task<long> SumOfBalancesAsync() =>
        await store.ScanAsync<Account>(Accounts).Select(entry => entry.Value.Balance).SumAsync();

    protected override bool IsFailure(Exception failure) => failure is KvException;
}
