using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>About 250 bytes as JSON. Its customer and its number are indexed.</summary>
public sealed record Invoice(int Id, string Customer, int Number, string Text);

public sealed record Account(int Id, int Balance);

/// <summary>The calls of an application that stores documents. Marten's program shares this file, so that all stores
/// get the same calls. Each of them deserializes what it reads.</summary>
/// <param name="values">The number of invoices. There are ten for each customer, and always 10,000 accounts.</param>
internal abstract class DocumentLoad(int values)
{
    /// <summary>One order adds so many, because it must end within minutes.</summary>
    public const int FilledAtOnce = 10_000;

    protected const int RangeLength = 20;

    private const int Accounts = 10_000;
    private const int ValuesInBatch = 100;
    private const int TextBytes = 140;

    private static readonly Dictionary<int, DocumentLoad> BySize = [];

    private int _filled;

    protected int Values => values;

    public static string OperationOf(string step, int values) => $"documents-{step}-{values}";

    /// <param name="create">Called once for each number of values.</param>
    public static Task<LoadResult> RunAsync(LoadOrder order, Func<int, DocumentLoad> create)
    {
        var words = order.Operation.Split('-');
        var size = int.Parse(words[2], CultureInfo.InvariantCulture);
        return (BySize.GetValueOrDefault(size) ?? (BySize[size] = create(size))).RunAsync(order, words[1]);
    }

    protected virtual Task CreateAsync() => Task.CompletedTask;

    /// <summary>Adds them in the way that suits the store. This is not measured.</summary>
    protected abstract Task AddAsync(Invoice[] invoices, Account[] accounts);

    /// <summary>Lets the store prepare for queries.</summary>
    protected virtual Task AnalyzeAsync() => Task.CompletedTask;

    protected abstract Task PutAsync(Invoice invoice);

    protected abstract Task<Invoice?> GetAsync(int id);

    protected abstract Task<IReadOnlyList<Invoice>> FindAsync(string customer);

    /// <summary>The first <see cref="RangeLength"/> invoices up to a number, descending.</summary>
    protected abstract Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax);

    /// <summary>Reads both accounts, and moves one unit from the first to the second.</summary>
    protected abstract Task TransferAsync(int payer, int payee);

    protected abstract Task<long> SumOfBalancesAsync();

    protected virtual bool IsFailure(Exception failure) => false;

    private async Task<LoadResult> RunAsync(LoadOrder order, string step)
    {
        return step switch
        {
            "fill" => await FillAsync(),
            "put" => await MeasureAsync(() => DoneAsync(PutAsync(NewInvoice(Random.Shared.Next(values))))),
            "get" => await MeasureAsync(async () => await GetAsync(Random.Shared.Next(values)) is not null),
            "find" => await MeasureAsync(FindOneCustomerAsync),
            "range" => await MeasureAsync(FindOneRangeAsync),
            "transfer" => await MeasureAsync(TransferOnceAsync),
            "check" => new LoadResult(Accounts, 0, 0, Errors: Math.Abs(await SumOfBalancesAsync())),
            _ => throw new ArgumentException($"There is no operation '{order.Operation}'.", nameof(order)),
        };

        Task<LoadResult> MeasureAsync(Func<Task<bool>> call) =>
            LoadOrders.RunAsync(order, _ => call(), isRight => isRight, IsFailure);
    }

    private static async Task<bool> DoneAsync(Task call)
    {
        await call;
        return true;
    }

    private async Task<LoadResult> FillAsync()
    {
        await (_filled == 0 ? CreateAsync() : Task.CompletedTask);
        var invoices = Enumerable.Range(_filled, Math.Min(FilledAtOnce, values - _filled)).Select(NewInvoice);
        var accounts = Enumerable.Range(0, _filled == 0 ? Accounts : 0).Select(id => new Account(id, 0));
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4 };
        await Parallel.ForEachAsync(invoices.Chunk(ValuesInBatch), options, (some, _) => new(AddAsync(some, [])));
        await Parallel.ForEachAsync(accounts.Chunk(ValuesInBatch), options, (some, _) => new(AddAsync([], some)));
        _filled += FilledAtOnce;
        await (_filled >= values ? AnalyzeAsync() : Task.CompletedTask);
        return new LoadResult(FilledAtOnce, 0, 0, 0);
    }

    private async Task<bool> FindOneCustomerAsync()
    {
        var customer = AnyCustomer();
        return (await FindAsync(customer)).All(invoice => invoice.Customer == customer);
    }

    private async Task<bool> FindOneRangeAsync()
    {
        var last = Random.Shared.Next(RangeLength, values);
        return await RangeAsync(last) is { Count: RangeLength } found && found[0].Number == last;
    }

    private Task<bool> TransferOnceAsync()
    {
        var payer = Random.Shared.Next(Accounts);
        return DoneAsync(TransferAsync(payer, (payer + Random.Shared.Next(1, Accounts)) % Accounts));
    }

    private string AnyCustomer() => $"customer-{Random.Shared.Next(values / 10)}";

    private Invoice NewInvoice(int id)
    {
        Span<byte> text = stackalloc byte[TextBytes];
        Random.Shared.NextBytes(text);
        return new(id, AnyCustomer(), id, Convert.ToBase64String(text).Replace('+', '-'));
    }
}
