using System.Globalization;
using System.Net;
using System.Text.Json;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>All clients of one run, and what has to be true once they are done.</summary>
internal sealed class BankClients : IDisposable
{
    private const int TransferringCount = 8;
    private const int ReadingCount = 2;
    private const int CountingCount = 3;

    // For what is under way when the run ends, and for the last looks.
    private static readonly TimeSpan OverMax = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _over = new();
    private readonly List<BankClient> _clients = [];
    private readonly IReadOnlyList<Uri> _nodes;
    private readonly Waits _waits;
    private readonly Accounts _accounts;
    private readonly Story _story;
    private readonly Counts _counts;
    private readonly TransferClient[] _transferring;
    private readonly ReadingClient[] _reading;
    private readonly CountingClient[] _counting;

    public BankClients(IReadOnlyList<Uri> nodes, Accounts accounts, Waits waits, int seed, Story story)
    {
        (_nodes, _accounts, _waits, _story, _counts) = (nodes, accounts, waits, story, new Counts(story));
        _transferring = [.. Enumerable.Range(0, TransferringCount).Select(number => new TransferClient(number, number % 2 == 0, Client(), accounts, new Random(seed + number), story))];
        _reading = [.. Enumerable.Range(0, ReadingCount).Select(number => new ReadingClient(Client(), accounts, new Random(seed + 100 + number), story))];
        _counting = [.. Enumerable.Range(0, CountingCount).Select(number => new CountingClient(number, Client(), _counts, new Random(seed + 200 + number), story))];
    }

    public string Summary => string.Create(
        CultureInfo.InvariantCulture,
        $"{_transferring.Sum(client => client.Done)} transfers, {_reading.Sum(client => client.Done)} reads of all accounts, {_counts.Done} counts");

    public string Details => string.Create(
        CultureInfo.InvariantCulture,
        $"{_transferring.Sum(client => client.Refused)} transfers met another balance, {_counts.Refused} holders came back too late, {_clients.Sum(client => client.Repeated)} attempts were repeated");

    /// <summary>Another one, which goes with these.</summary>
    public BankClient Client()
    {
        var client = new BankClient(_nodes, _clients.Count % _nodes.Count, _waits, _over.Token);
        _clients.Add(client);
        return client;
    }

    /// <summary>Until they are told to stop, with what is under way.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        using var last = end.Register(() => _over.CancelAfter(OverMax));
        _counts.Begin(await CountAsync());
        await Task.WhenAll(_transferring.Select(client => client.RunAsync(end)).Concat(_reading.Select(client => client.RunAsync(end))).Concat(_counting.Select(client => client.RunAsync(end))));
    }

    /// <summary>With all nodes there and nobody else who asks: nothing is locked, and nothing was lost.</summary>
    public async Task CheckAsync()
    {
        _over.CancelAfter(OverMax);
        foreach (var client in _clients.Take(_nodes.Count))
        {
            await Task.WhenAll(_accounts.Keys.Select(key => client.AskAsync(new BankRequest($"a read of {key} at the end", HttpMethod.Get, $"/v1/kv/{key}"))));
        }

        var touched = await _clients[0].AskAsync(new BankRequest(
            "a write to all accounts at the end", HttpMethod.Post, "/v1/transaction", JsonSerializer.Serialize(new { then = _accounts.Keys.Select(key => new { op = "increment", key, by = 0 }) })));
        if (_accounts.Check(touched) is { } wrong)
        {
            _story.DidNotHold($"at the end, {wrong}", touched.Text);
        }

        await Task.WhenAll(_transferring.Select(client => client.CheckAsync()));
        _counts.End(await CountAsync());
        var held = await _clients[0].AskAsync(new BankRequest("a look at the lock at the end", HttpMethod.Post, "/v1/lock", JsonSerializer.Serialize(new { op = "get", @lock = CountingClient.Lock })));
        if (!held.Text.Contains("\"held\":false", StringComparison.Ordinal) || held.Text.Contains("ahead", StringComparison.Ordinal))
        {
            _story.DidNotHold($"the lock is held at the end: {held}");
        }
    }

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _over.Dispose();
    }

    private async Task<long> CountAsync()
    {
        var answer = await _clients[0].AskAsync(new BankRequest("a read of the number", HttpMethod.Get, $"/v1/kv/{CountingClient.Key}"));
        return answer.Status == HttpStatusCode.OK ? long.Parse(answer.Text.Split(' ')[0], CultureInfo.InvariantCulture) : 0;
    }
}
