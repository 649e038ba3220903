using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Counts a number up: takes the lock, reads, thinks for longer than it has the lock now and then, and writes one more.</summary>
internal sealed class CountingClient(int number, BankClient client, Counts counts, Random random, Story story)
{
    public const string Lock = "counting";
    public const string Key = "count";

    private const int LockMilliseconds = 2_000;
    private const int PauseMaxMilliseconds = 200;

    // Of a hundred.
    private const int ThinksTooLong = 8;
    private const int ForgetsToRelease = 5;

    // Each of those before it may have it for its whole time, twice if it was passed to one whose request was on its way to a node that stands still.
    private static readonly TimeSpan LineMax = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LineDeadline = TimeSpan.FromSeconds(3);

    private readonly string _name = $"{Guid.NewGuid():n}"[..8];
    private int _turn;

    /// <summary>Until it is told to stop.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var holder = $"{number}-{_name}-{++_turn}";
            if (await LockAsync(holder) is { } token)
            {
                await CountAsync(holder, token);
            }

            if (random.Next(100) >= ForgetsToRelease || end.IsCancellationRequested)
            {
                await client.AskAsync(RequestOf($"the release of the lock by {holder}", new { op = "release", @lock = Lock, holder }));
            }

            await Task.Delay(random.Next(PauseMaxMilliseconds), CancellationToken.None);
        }
    }

    /// <returns>The token; null: it could not be had.</returns>
    private async Task<string?> LockAsync(string holder)
    {
        var before = counts.Token;
        var asked = RequestOf($"{holder} for the lock", new { op = "acquire", @lock = Lock, holder, expiresAfterMs = LockMilliseconds });
        var answer = await client.AskAsync(asked with
        {
            WaitMax = LineMax,
            Deadline = LineDeadline,
            Silence = LineDeadline,
            IsOver = answer => asked.IsOver(answer) && !answer.Text.Contains("\"held\":false", StringComparison.Ordinal),
        });
        if (answer.Status != HttpStatusCode.OK)
        {
            story.DidNotHold($"{holder} asked for the lock and was answered {answer}");
            return null;
        }

        var token = (string)JsonNode.Parse(answer.Text)!["token"]!;
        counts.Locked(holder, long.Parse(token.Split('@')[0], CultureInfo.InvariantCulture), before);
        return token;
    }

    private async Task CountAsync(string holder, string token)
    {
        var before = counts.Highest;
        var read = await client.AskAsync(new BankRequest($"a read by {holder}", HttpMethod.Get, $"/v1/kv/{Key}") { Headers = [("Lock-Token", token)] });
        if (IsLate(holder, read))
        {
            return;
        }

        if (read.Status is not (HttpStatusCode.OK or HttpStatusCode.NotFound))
        {
            story.DidNotHold($"a read by {holder} was answered {read}");
            return;
        }

        var (last, writer) = read.Status == HttpStatusCode.OK && read.Text.Split(' ') is [var digits, var name] ? (long.Parse(digits, CultureInfo.InvariantCulture), name) : (0, "");
        counts.Read(holder, last, writer, before);
        if (random.Next(100) < ThinksTooLong)
        {
            await Task.Delay(LockMilliseconds + random.Next(LockMilliseconds), CancellationToken.None);
        }

        var write = await client.AskAsync(new BankRequest($"a write by {holder}", HttpMethod.Put, $"/v1/kv/{Key}", $"{last + 1} {holder}")
        {
            Headers = [("Lock-Token", token), ("Idempotency-Key", holder)],
        });
        if (write.Status == HttpStatusCode.NoContent)
        {
            counts.Written(holder, last + 1);
        }
        else if (!IsLate(holder, write))
        {
            story.DidNotHold($"a write by {holder} was answered {write}");
        }
    }

    private bool IsLate(string holder, BankAnswer answer)
    {
        var isLate = answer.Status == HttpStatusCode.Conflict && answer.Text.Contains("lock-lost", StringComparison.Ordinal);
        if (isLate)
        {
            counts.TooLate(holder);
        }

        return isLate;
    }

    private static BankRequest RequestOf(string what, object body) => new(what, HttpMethod.Post, "/v1/lock", JsonSerializer.Serialize(body));
}
