using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>About 250 bytes as JSON. Its customer and its number are indexed.</summary>
public sealed record Invoice(int Id, string Customer, int Number, string Text);

/// <summary>Its author, its tags and the time at which it was created are indexed.</summary>
public sealed record Post(int Id, string Author, string[] Tags, long Created, string Text);

public sealed record Account(int Id, int Balance);

/// <summary>No two have the same address.</summary>
public sealed record User(int Id, string Email, string Text);

/// <summary>The calls of an application that stores documents. Marten's program shares this file, so that all stores
/// get the same calls. Each of them deserializes what it reads.</summary>
/// <param name="values">The number of invoices. There are ten for each customer, and always 10,000 accounts. There is
/// a post for every five invoices. Each author has twenty, and each large tag a quarter of them.</param>
internal abstract class DocumentLoad(int values)
{
    /// <summary>One order adds so many, because it must end within minutes.</summary>
    public const int FilledAtOnce = 10_000;

    /// <summary>The variable that replaces the 140 random bytes in each value's text.</summary>
    public const string TextBytesVariable = "PEERS_TEXT_BYTES";

    public const int InvoicesPerPost = 5;

    protected const int RangeLength = 20;

    private const int Accounts = 10_000;
    private const int HotAccounts = 8;
    private const int Users = 10_000;
    private const int ValuesInBatch = 100;
    private const int LargeTags = 4;
    private const int SmallTags = 1_000;
    private const int Followed = 100;

    private static readonly int TextBytes =
        int.Parse(Environment.GetEnvironmentVariable(TextBytesVariable) ?? "140", CultureInfo.InvariantCulture);

    private static readonly Dictionary<int, DocumentLoad> BySize = [];

    private int _filled;
    private int _posted;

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

    /// <summary>Adds them in the fastest way that the store offers.</summary>
    protected abstract Task AddAsync(Invoice[] invoices);

    /// <inheritdoc cref="AddAsync(Invoice[])"/>
    protected abstract Task AddAsync(Post[] posts);

    protected abstract Task AddAsync(Account[] accounts);

    /// <summary>Adds an index on the invoices' IDs as numbers, while the store takes writes.</summary>
    protected abstract Task BuildIndexAsync();

    /// <summary>Lets the store prepare for queries.</summary>
    protected virtual Task AnalyzeAsync() => Task.CompletedTask;

    protected abstract Task PutAsync(Invoice invoice);

    protected abstract Task PutAsync(User user);

    protected abstract Task<Invoice?> GetAsync(int id);

    protected abstract Task<IReadOnlyList<Invoice>> FindAsync(string customer);

    /// <summary>The first <see cref="RangeLength"/> invoices up to a number, descending.</summary>
    protected abstract Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax, int offset);

    /// <summary>Counts the invoices from one number up to another, which is not included.</summary>
    protected abstract Task<long> CountAsync(int from, int to);

    /// <summary>A page of the newest posts, and the number of all that match.</summary>
    /// <param name="tag">Null allows any.</param>
    /// <param name="authors">None allows any.</param>
    protected abstract Task<(IReadOnlyList<Post> Page, long Total)> ListAsync(
        string? tag, string[] authors, int offset);

    /// <summary>Reads the accounts, and adds its amount to each.</summary>
    protected abstract Task TransferAsync(SortedDictionary<int, int> amounts);

    protected abstract Task<long> SumOfBalancesAsync();

    protected virtual bool IsFailure(Exception failure) => false;

    private async Task<LoadResult> RunAsync(LoadOrder order, string step)
    {
        return step switch
        {
            "create" => await CreateOnceAsync(),
            "fill" => await FillAsync(),
            "put" => await MeasureAsync(() => DoneAsync(PutAsync(NewInvoice(Random.Shared.Next(values))))),
            "get" => await MeasureAsync(async () => await GetAsync(Random.Shared.Next(values)) is not null),
            "find" => await MeasureAsync(FindOneCustomerAsync),
            "busy" => await WhileWritingAsync(() => MeasureAsync(FindOneCustomerAsync)),
            "range" => await MeasureAsync(() => FindOneRangeAsync(offset: 0)),
            "offset" => await MeasureAsync(() => FindOneRangeAsync(values / 100)),
            "count" => await MeasureAsync(CountOneRangeAsync),
            "tag" => await MeasureAsync(() => ListOnceAsync(AnyLargeTag(), [], pages: 10)),
            "author" => await MeasureAsync(() => ListOnceAsync(null, [AnyAuthor()], pages: 1)),
            "both" => await MeasureAsync(() => ListOnceAsync(AnyLargeTag(), [AnyAuthor()], pages: 1)),
            "feed" => await MeasureAsync(
                () => ListOnceAsync(null, [.. Enumerable.Range(0, Followed).Select(_ => AnyAuthor())], pages: 5)),
            "post" => await PostAsync(),
            "analyze" => await OnceAsync(AnalyzeAsync()),
            "build" => await BuildBesidePutsAsync(),
            "transfer" => await MeasureAsync(() => TransferOnceAsync(2, Accounts)),
            "ten" => await MeasureAsync(() => TransferOnceAsync(10, Accounts)),
            "hot" => await MeasureAsync(() => TransferOnceAsync(2, HotAccounts)),
            "users" => await LoadOrders.FillAsync(id => DoneAsync(PutAsync(NewUser(id))), isDone => isDone, Users),
            "unique" => await MeasureAsync(() => DoneAsync(PutAsync(NewUser(Random.Shared.Next(Users))))),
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

    private static async Task<LoadResult> OnceAsync(Task work)
    {
        await work;
        return new LoadResult(1, 0, 0, 0);
    }

    private static string AnyLargeTag() => $"large-{Random.Shared.Next(LargeTags)}";

    private static string AnyText() => Convert.ToBase64String(RandomBytes()).Replace('+', '-');

    private static User NewUser(int id) => new(id, $"{Guid.NewGuid():n}@example.com", AnyText());

    private static byte[] RandomBytes()
    {
        var bytes = new byte[TextBytes];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }

    private async Task<LoadResult> CreateOnceAsync()
    {
        await CreateAsync();
        foreach (var some in Enumerable.Range(0, Accounts).Select(id => new Account(id, 0)).Chunk(ValuesInBatch))
        {
            await AddAsync(some);
        }

        return new LoadResult(1, 0, 0, 0);
    }

    private Task<LoadResult> FillAsync()
    {
        var ids = Enumerable.Range(_filled, Math.Min(FilledAtOnce, values - _filled));
        _filled += FilledAtOnce;
        return OnceAsync(AddAsync([.. ids.Select(NewInvoice)]));
    }

    private Task<LoadResult> PostAsync()
    {
        var ids = Enumerable.Range(_posted, Math.Min(FilledAtOnce, (values / InvoicesPerPost) - _posted));
        _posted += FilledAtOnce;
        return OnceAsync(AddAsync([.. ids.Select(NewPost)]));
    }

    /// <summary>Two more callers put values, each with a pause of a millisecond.</summary>
    private async Task<LoadResult> WhileWritingAsync(Func<Task<LoadResult>> measure)
    {
        var measuring = measure();
        await Task.WhenAll(WriteAsync(), WriteAsync());
        return await measuring;

        async Task WriteAsync()
        {
            while (!measuring.IsCompleted)
            {
                await PutAsync(NewInvoice(Random.Shared.Next(values)));
                await Task.Delay(1);
            }
        }
    }

    /// <summary>The result has the waits of a caller who puts ten values a second meanwhile.</summary>
    private async Task<LoadResult> BuildBesidePutsAsync()
    {
        var (building, waits) = (BuildIndexAsync(), new List<double>());
        do
        {
            var began = Stopwatch.GetTimestamp();
            await PutAsync(NewInvoice(Random.Shared.Next(values)));
            waits.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            await building.WaitAsync(TimeSpan.FromSeconds(0.1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!building.IsCompleted);
        await building;
        waits.Sort();
        return new LoadResult(waits.Count, 0, waits[waits.Count * 99 / 100], 0, waits[^1]);
    }

    private async Task<bool> CountOneRangeAsync()
    {
        var first = Random.Shared.Next(values - (values / 10));
        return await CountAsync(first, first + (values / 10)) == values / 10;
    }

    private async Task<bool> ListOnceAsync(string? tag, string[] authors, int pages)
    {
        var offset = RangeLength * Random.Shared.Next(pages);
        var (page, total) = await ListAsync(tag, authors, offset);
        return page.Count == Math.Clamp(total - offset, 0, RangeLength)
            && page.All(
                post => (tag is null || post.Tags.Contains(tag)) && (authors is [] || authors.Contains(post.Author)));
    }

    private async Task<bool> FindOneCustomerAsync()
    {
        var customer = AnyCustomer();
        return (await FindAsync(customer)).All(invoice => invoice.Customer == customer);
    }

    private async Task<bool> FindOneRangeAsync(int offset)
    {
        var last = Random.Shared.Next(offset + RangeLength, values);
        return await RangeAsync(last, offset) is { Count: RangeLength } found && found[0].Number == last - offset;
    }

    /// <summary>The first account pays one unit to each of the others.</summary>
    private Task<bool> TransferOnceAsync(int accounts, int among)
    {
        SortedDictionary<int, int> amounts = new() { [Random.Shared.Next(among)] = 1 - accounts };
        while (amounts.Count < accounts)
        {
            amounts.TryAdd(Random.Shared.Next(among), 1);
        }

        return DoneAsync(TransferAsync(amounts));
    }

    private string AnyCustomer() => $"customer-{Random.Shared.Next(values / 10)}";

    private string AnyAuthor() => $"author-{Random.Shared.Next(values / InvoicesPerPost / 20)}";

    private Invoice NewInvoice(int id) => new(id, AnyCustomer(), id, AnyText());

    private Post NewPost(int id) => new(
        id, AnyAuthor(), [AnyLargeTag(), $"a-{Random.Shared.Next(SmallTags)}", $"b-{Random.Shared.Next(SmallTags)}"],
            id, AnyText());
}
