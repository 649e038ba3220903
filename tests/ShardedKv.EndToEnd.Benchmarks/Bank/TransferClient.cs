using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Moves money, one transaction after the other. Each one also counts up a tally that nobody else writes: what is done twice or not at all shows there, where the sum does not.</summary>
/// <param name="isNumbered">Whether it tells the cluster which answers it has, as ShardedKv.Client does.</param>
internal sealed class TransferClient(int number, bool isNumbered, BankClient client, Accounts accounts, Random random, Story story)
{
    private const int AmountMax = 50;
    private const int PauseMaxMilliseconds = 100;

    // Of a hundred: compare with the balance that was seen last; are sent once more although they were answered; give the first node little time.
    private const int Compare = 30;
    private const int Again = 5;
    private const int Impatient = 20;
    private const int ImpatientMillisecondsMax = 200;

    private readonly string _tally = $"tally-{number}";
    private readonly string _session = $"{Guid.NewGuid():n}";
    private readonly Dictionary<string, string> _seen = [];
    private long _count;
    private long _sent;

    public int Done { get; private set; }

    /// <summary>Whose comparison did not hold.</summary>
    public int Refused { get; private set; }

    /// <summary>Until it is told to stop, with the transfer that runs.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        var before = await client.AskAsync(new BankRequest("a read of a tally", HttpMethod.Get, $"/v1/kv/{_tally}"));
        _count = before.Status == HttpStatusCode.OK ? Number(before.Text) : 0;
        while (!end.IsCancellationRequested)
        {
            await MoveAsync();
            await Task.Delay(random.Next(PauseMaxMilliseconds), CancellationToken.None);
        }
    }

    /// <summary>At the end.</summary>
    public async Task CheckAsync()
    {
        var answer = await client.AskAsync(new BankRequest("a read of a tally", HttpMethod.Get, $"/v1/kv/{_tally}"));
        if (_count > 0 && answer.Text != $"{_count}")
        {
            story.DidNotHold($"{_tally} is {answer} after {_count} transfers");
        }
    }

    private async Task MoveAsync()
    {
        var (from, to) = (random.Next(accounts.Keys.Count), random.Next(accounts.Keys.Count - 1));
        var (payer, payee) = (accounts.Keys[from], accounts.Keys[to < from ? to : to + 1]);
        var amount = random.Next(1, AmountMax);
        var known = random.Next(100) < Compare ? _seen.GetValueOrDefault(payer) : null;
        var body = JsonSerializer.Serialize(new
        {
            @if = new object[] { known is null ? new { key = payer, ifPresent = true } : new { key = payer, ifValue = known } },
            then = new[] { new { op = "increment", key = payer, by = -amount }, new { op = "increment", key = payee, by = amount }, new { op = "increment", key = _tally, by = 1 } },
            @else = new[] { new { op = "get", key = payer } },
        });
        _sent++;
        var what = $"transfer {number}-{_sent}";
        var answer = await SendAsync(what, body);
        if (answer.Status != HttpStatusCode.OK)
        {
            story.DidNotHold($"{what} was answered {answer}");
            return;
        }

        Take(what, JsonNode.Parse(answer.Text)!, payer, payee, known);
        if (random.Next(100) < Again && await SendAsync($"{what}, sent again", body) is var second && second != answer)
        {
            story.DidNotHold($"{what} was answered {answer}, and sent again {second}");
        }
    }

    private Task<BankAnswer> SendAsync(string what, string body) => client.AskAsync(new BankRequest(what, HttpMethod.Post, "/v1/transaction", body)
    {
        FirstDeadline = random.Next(100) < Impatient ? TimeSpan.FromMilliseconds(random.Next(1, ImpatientMillisecondsMax)) : null,
        Headers = isNumbered
            ? [("Idempotency-Key", $"{_session}-{_sent}"), ("Write-Number", $"{_session};{_sent};{_sent - 1}")]
            : [("Idempotency-Key", $"{_session}-{_sent}")],
    });

    private void Take(string what, JsonNode answer, string payer, string payee, string? known)
    {
        string[] values = [.. answer["replies"]!.AsArray().Select(reply => (string?)reply!["value"] ?? $"{reply}")];
        _seen[payer] = values[0];
        if (!(bool)answer["held"]!)
        {
            Refused++;
            if (known is null || known == values[0])
            {
                story.DidNotHold($"{what} found that {payer} is not {known ?? "there"}, and read {values[0]}");
            }

            return;
        }

        Done++;
        _seen[payee] = values[1];
        if (values[2] != $"{++_count}")
        {
            story.DidNotHold($"{what} is the {_count}th of its client and was counted as the {values[2]}th");
            _count = Number(values[2]);
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
