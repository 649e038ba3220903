using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Actors;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>Compares the store's journal with Akka.Persistence.Sql.</summary>
internal static class JournalComparison
{
    public const string Usage = """
        journal [persist-1] [persist-100] [persist-400] [persist-async] [recovery] [projection] [SETTING=VALUE ...]
        The same persistent actors use three replicas of the store and one PostgreSQL with synchronous commit, by turns.
        They run in the first node's process. PostgreSQL must be installed.

        journal outage
        How long actors wait while the writes of others are stuck in an unavailable shard.

        journal lost-group
        How long recoveries and listings take while one of four groups has no majority, and others wait for it.
        """;

    private const int Rounds = 5;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(2);

    /// <summary>The projection is last, because the SQL read journal keeps polling once it has been used.</summary>
    private static readonly (string Name, Func<JournalWorkloads, TimeSpan, Task<Figures>> RunAsync)[] Workloads =
    [
        ("persist-100", (journal, time) => journal.PersistAsync(100, time)),
        ("persist-400", (journal, time) => journal.PersistAsync(400, time)),
        ("persist-1", (journal, time) => journal.PersistAsync(1, time)),
        ("persist-async", (journal, time) => journal.PersistManyAsync(time)),
        ("recovery", (journal, time) => journal.RecoverAsync(time)),
        ("projection", (journal, time) => journal.ProjectAsync(time)),
    ];

    public static bool Accepts(string[] arguments) =>
        arguments is [JournalOutage.Name or LostGroupOutage.Name]
        || arguments.All(argument => argument.Contains('=') || Workloads.Any(workload => workload.Name == argument));

    public static async Task RunAsync(string[] arguments, string folder, TextWriter output)
    {
        if (arguments is [LostGroupOutage.Name])
        {
            await LostGroupOutage.RunAsync(output);
            return;
        }

        var server = await PostgresServer.Instance ?? throw new InvalidOperationException("PostgreSQL is not installed.");
        var settings = string.Join('\n', arguments.Where(argument => argument.Contains('=')));
        var port = FreePorts.Blocks(JournalNode.Nodes).Remote;
        Process[] others = [.. Enumerable.Range(2, JournalNode.Nodes - 1).Select(node => Process.Start(
            new ProcessStartInfo(Environment.ProcessPath!, [JournalNode.Command, $"{node}", folder, $"{port}", settings]) { RedirectStandardInput = true })!)];
        try
        {
            using var host = await JournalNode.StartAsync(1, folder, port, SqlPlugin.Hocon(server.ConnectionString("postgres")) + settings);
            var system = host.Services.GetRequiredService<ActorSystem>();
            var ours = new JournalWorkloads(system, ShardedKvPersistence.JournalPluginId, () => ShardedKvPersistence.Get(system).ReadJournal);
            await (arguments is [JournalOutage.Name]
                ? new JournalOutage(ShardedKvExtension.Get(system).Store).RunAsync(output)
                : CompareAsync([ours, SqlPlugin.WorkloadsIn(system)], [.. arguments.Where(argument => !argument.Contains('='))], output));
            await host.StopAsync();
        }
        finally
        {
            foreach (var node in others)
            {
                node.Kill();
                await node.WaitForExitAsync();
                node.Dispose();
            }
        }
    }

    private static async Task CompareAsync(JournalWorkloads[] journals, string[] wanted, TextWriter output)
    {
        foreach (var journal in journals)
        {
            await journal.PersistAsync(100, Warmup);
        }

        await output.WriteLineAsync($"Medians of {Rounds} rounds; p50 and p99 in ms");
        await output.WriteLineAsync($"{"",-14} {"store: events/s",16} {"p50",7} {"p99",7} {"SQL: events/s",16} {"p50",7} {"p99",7}  store / SQL");
        foreach (var (name, run) in Workloads.Where(workload => wanted.Length == 0 || wanted.Contains(workload.Name)))
        {
            // The first round only warms up, and who goes first changes with the round.
            var figures = journals.ToDictionary(journal => journal, _ => new List<Figures>());
            for (var round = 0; round <= Rounds; round++)
            {
                foreach (var journal in round % 2 == 0 ? journals : journals.Reverse())
                {
                    figures[journal].Add(await run(journal, Phase));
                }
            }

            var (ours, theirs) = (figures[journals[0]][1..], figures[journals[1]][1..]);
            double[] ratios = [.. ours.Zip(theirs, (one, other) => one.EventsPerSecond / other.EventsPerSecond).Order()];
            await output.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{name,-14} {Figures.Medians(ours)} {Figures.Medians(theirs)}  {ratios[Rounds / 2]:0.00} ({ratios[0]:0.00} to {ratios[^1]:0.00})"));
        }
    }
}
