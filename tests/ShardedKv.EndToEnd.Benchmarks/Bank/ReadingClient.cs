using System.Net;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Reads all accounts at one moment, then one of them by itself, and so on.</summary>
internal sealed class ReadingClient(BankClient client, Accounts accounts, Random random, Story story)
{
    private const int PauseMaxMilliseconds = 300;

    /// <summary>Of all accounts.</summary>
    public int Done { get; private set; }

    /// <summary>Until it is told to stop.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var all = await client.AskAsync(Done % 2 == 0 ? accounts.ShowAll : accounts.ShowMany);
            if (accounts.Check(all) is { } wrong)
            {
                story.DidNotHold(wrong, all.Text);
            }

            Done++;
            var key = accounts.Keys[random.Next(accounts.Keys.Count)];
            var one = await client.AskAsync(new BankRequest($"a read of {key}", HttpMethod.Get, $"/v1/kv/{key}"));
            if (one.Status != HttpStatusCode.OK)
            {
                story.DidNotHold($"a read of {key} was answered {one}");
            }

            await Task.Delay(random.Next(PauseMaxMilliseconds), CancellationToken.None);
        }
    }
}
