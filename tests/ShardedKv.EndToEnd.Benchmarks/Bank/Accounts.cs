using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardedKv.Actors.Status;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Some accounts in every shard, and what they have together.</summary>
internal sealed class Accounts(IEnumerable<ShardRow> shards)
{
    private const int OfShard = 2;
    private const long Each = 1_000;

    public IReadOnlyList<string> Keys { get; } = [.. shards.SelectMany(shard => ShardKeys.Of("account", shard).Take(OfShard))];

    public long Sum => Keys.Count * Each;

    /// <summary>Reads all at one moment.</summary>
    public BankRequest ShowAll => new("a transaction that reads all accounts", HttpMethod.Post, "/v1/transaction", JsonSerializer.Serialize(new { then = Keys.Select(key => new { op = "get", key }) }));

    /// <summary>The same without a transaction. Its answer is 200 also when the node could not read, which it says in the place of each key.</summary>
    public BankRequest ShowMany => new("a request for all accounts", HttpMethod.Post, "/v1/get-many", JsonSerializer.Serialize(Keys))
    {
        IsOver = answer => answer.Status == HttpStatusCode.OK
            ? RepliesOf(answer).All(reply => (int?)reply!["status"] is not { } status || BankRequest.IsFinal((HttpStatusCode)status))
            : BankRequest.IsFinal(answer.Status),
    };

    /// <returns>False: they were there already.</returns>
    public async Task<bool> OpenAsync(BankClient client)
    {
        var body = JsonSerializer.Serialize(new
        {
            @if = new[] { new { key = Keys[0], ifAbsent = true } },
            then = Keys.Select(key => new { op = "put", key, value = $"{Each}" }),
        });
        var answer = await client.AskAsync(new BankRequest("the opening of the accounts", HttpMethod.Post, "/v1/transaction", body)
        {
            WaitMax = TimeSpan.FromMinutes(1),
            Headers = [("Idempotency-Key", $"{Guid.NewGuid():n}")],
        });
        return answer.Status == HttpStatusCode.OK ? (bool)JsonNode.Parse(answer.Text)!["held"]! : throw new InvalidOperationException($"The accounts could not be opened: {answer}");
    }

    /// <returns>What is wrong with the answer to <see cref="ShowAll"/> or <see cref="ShowMany"/>; null: nothing.</returns>
    public string? Check(BankAnswer answer)
    {
        if (answer.Status != HttpStatusCode.OK)
        {
            return $"a request for all accounts was answered {answer}";
        }

        var replies = RepliesOf(answer);
        var sum = replies.Sum(reply => long.TryParse((string?)reply!["value"], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : 0);
        return sum == Sum && replies.Count == Keys.Count ? null : $"a request for all accounts found {sum} in them and not {Sum}";
    }

    private static JsonArray RepliesOf(BankAnswer answer) => JsonNode.Parse(answer.Text) switch
    {
        JsonArray many => many,
        var transaction => transaction!["replies"]!.AsArray(),
    };
}
