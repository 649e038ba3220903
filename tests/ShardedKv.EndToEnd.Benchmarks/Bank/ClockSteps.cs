using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Sets the clocks of single nodes while they work: by hours in both directions, and now and then right again.</summary>
internal sealed class ClockSteps(BankNode[] nodes, Random random, Story story)
{
    private const int PauseMaxMilliseconds = 15_000;
    private const int HoursMax = 12;

    public int Done { get; private set; }

    /// <summary>Until it is told to stop; without libfaketime nothing.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        while (FakedClock.Library is not null && await Pauses.PassAsync(random.Next(PauseMaxMilliseconds), end))
        {
            var node = nodes[random.Next(nodes.Length)];
            var hours = random.Next(4) == 0 ? 0 : ((random.NextDouble() * 2) - 1) * HoursMax;
            node.SetClock(TimeSpan.FromHours(hours));
            story.Note(string.Create(CultureInfo.InvariantCulture, $"the clock of {node} is off by {hours:0.00} h"));
            Done++;
        }
    }
}
