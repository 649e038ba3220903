using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Invoices in a collection without a hash tag, and accounts as keys.</summary>
internal sealed class CollectionLoad(IKvStore store, int values) : DocumentLoad(values)
{
    private static readonly KvIndex<Invoice, string> ByCustomer = new("customer", invoice => invoice.Customer);
    private static readonly KvIndex<Invoice, int> ByNumber = new("number", invoice => invoice.Number);

    private readonly KvCollection<Invoice> _invoices = new($"invoices-{values}", ByCustomer, ByNumber);

    private string Accounts => $"accounts-{Values}/";

    protected override Task AddAsync(Invoice[] invoices, Account[] accounts)
    {
        var patient = store.WithTimeout(TimeSpan.FromMinutes(1));
        return Task.WhenAll([
            .. invoices.Select(invoice => _invoices.PutAsync(patient, $"{invoice.Id}", invoice)),
            .. accounts.Select(account => patient.PutAsync($"{Accounts}{account.Id}", account))]);
    }

    protected override Task PutAsync(Invoice invoice) => _invoices.PutAsync(store, $"{invoice.Id}", invoice);

    protected override Task<Invoice?> GetAsync(int id) => _invoices.GetAsync(store, $"{id}");

    protected override async Task<IReadOnlyList<Invoice>> FindAsync(string customer) =>
        await _invoices.FindAsync(store, ByCustomer.Is(customer)).Select(found => found.Value).ToListAsync();

    protected override async Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax) =>
        await _invoices.FindAsync(store, ByNumber.AtMost(numberMax).Descending())
            .Take(RangeLength).Select(found => found.Value).ToListAsync();

    protected override Task TransferAsync(int payer, int payee) => store.TransactAsync(async transaction =>
    {
        var from = await transaction.GetAsync<Account>($"{Accounts}{payer}");
        var to = await transaction.GetAsync<Account>($"{Accounts}{payee}");
        transaction.Put($"{Accounts}{payer}", from! with { Balance = from.Balance - 1 });
        transaction.Put($"{Accounts}{payee}", to! with { Balance = to.Balance + 1 });
    });

    protected override async Task<long> SumOfBalancesAsync() =>
        await store.ScanAsync<Account>(Accounts).Select(entry => entry.Value.Balance).SumAsync();

    protected override bool IsFailure(Exception failure) => failure is KvException;
}
