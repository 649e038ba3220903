using System.Net;
using System.Text.Json;
using ShardedKv.Actors.Status;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Moves shards between groups.</summary>
internal sealed class RandomMoves(BankClient client, ClusterStatus status, Random random, Story story)
{
    private const int PauseMaxMilliseconds = 8_000;

    // A change waits for the groups, which may lack a node each.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    public int Done { get; private set; }

    /// <summary>Until it is told to stop.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        int[] groups = [.. status.Groups.Select(group => group.Group).Where(group => group != 0)];
        while (await Pauses.PassAsync(random.Next(PauseMaxMilliseconds), end))
        {
            var (shard, group) = (random.Next(status.Shards.Length), groups[random.Next(groups.Length)]);
            var answer = await client.AskAsync(new BankRequest($"the move of s{shard} to g{group}", HttpMethod.Post, "/v1/controller/move", JsonSerializer.Serialize(new { shard, group }))
            {
                WaitMax = WaitMax,
                Deadline = Deadline,
                Silence = Deadline,
                Headers = [("Idempotency-Key", $"{Guid.NewGuid():n}")],
            });
            story.Note($"s{shard} goes to g{group}: {answer}");
            Done += answer.Status is HttpStatusCode.OK or HttpStatusCode.Accepted ? 1 : 0;
        }
    }
}
