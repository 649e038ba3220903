using System.Globalization;
using System.Text;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Moves money between accounts of all shards, one transaction after the other, until it is told to stop; each one also shows all accounts, whose sum never changes.</summary>
internal sealed class SteadyTransfers : IAsyncDisposable
{
    private const int Accounts = 12;
    private const long Each = 1_000;

    private static readonly Key[] Keys = [.. Enumerable.Range(0, Accounts).Select(at => Key.FromText($"account-{at}"))];
    private static readonly KvRequest[] ShowAll = [.. Keys.Select(key => new Get(key))];

    private readonly KvClient _client;
    private readonly Task _moving;
    private volatile bool _isEnding;

    private SteadyTransfers(KvClient client)
    {
        _client = client;
        _moving = Task.Run(MoveAsync);
    }

    /// <summary>What was answered otherwise than it should.</summary>
    public List<string> Faults { get; } = [];

    public int Done { get; private set; }

    /// <summary>Fills the accounts first.</summary>
    public static async Task<SteadyTransfers> StartAsync(IReadOnlyList<Uri> nodes)
    {
        var client = new KvClient(new KvClientOptions(nodes));
        Assert.IsType<TransactionDone>((await client.AskAsync(new Transaction([], [.. Keys.Select(key => new Put(key, Encoding.ASCII.GetBytes($"{Each}")))], []))).Reply);
        return new SteadyTransfers(client);
    }

    /// <summary>Ends with the transfer that runs.</summary>
    public Task StopAsync()
    {
        _isEnding = true;
        return _moving;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _client.Dispose();
    }

    private async Task MoveAsync()
    {
        for (var step = 0; !_isEnding; step++)
        {
            var (from, to) = (Keys[step % Accounts], Keys[(step * 5 + 1) % Accounts]);
            var reply = (await _client.AskAsync(new Transaction([new Compare(from, new IfPresent())], [new Increment(from, -7), new Increment(to, 7), .. ShowAll], []))).Reply;
            if (reply is not TransactionDone { Conflict: null } done)
            {
                Faults.Add($"transfer {step}: {reply}");
            }
            else if (done.Replies.Skip(2).Sum(one => long.Parse(((Found)one).Value.Span, CultureInfo.InvariantCulture)) is var sum and not (Accounts * Each))
            {
                Faults.Add($"transfer {step}: the accounts have {sum} together");
            }
            else
            {
                Done++;
            }
        }
    }
}
