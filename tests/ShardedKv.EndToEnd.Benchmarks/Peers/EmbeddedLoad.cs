using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Journals;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The applications whose calls are measured. Each runs as a <see cref="LoadProcess"/>.</summary>
internal static class EmbeddedLoad
{
    public const string Command = "load";

    private static readonly TimeSpan StartTimeMax = TimeSpan.FromMinutes(2);
    private static readonly byte[] Value = LoadOrders.NewValue();
    private static readonly Key[] Keys =
        [.. Enumerable.Range(0, LoadOrders.Keys).Select(number => Key.FromText(LoadOrders.KeyOf(number)))];

    public static Task RunAsync(string[] arguments) => arguments switch
    {
        ["one-node", var folder] => RunOneNodeAsync(folder),
        ["three-nodes", var folder, var settings] => RunThreeNodesAsync(folder, settings),
        ["client", .. var addresses] => RunClientAsync(addresses),
        ["postgresql"] => RunPostgresAsync(),
        _ => throw new ArgumentException($"There is no load '{string.Join(' ', arguments)}'.", nameof(arguments)),
    };

    private static async Task RunOneNodeAsync(string folder)
    {
        using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("load", akka => akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithShardedKv(options => options.DataDirectory = folder))).Build();
        await host.StartAsync();
        await ServeAsync(host.Services.GetRequiredService<ActorSystem>());
        await host.StopAsync();
    }

    private static async Task RunThreeNodesAsync(string folder, string settings)
    {
        var port = FreePorts.Blocks(JournalNode.Nodes).Remote;

        // They end when their input does, which is when this process ends.
        Process[] others = [.. Enumerable.Range(2, JournalNode.Nodes - 1).Select(node => Process.Start(new ProcessStartInfo(
            Environment.ProcessPath!,
            [JournalNode.Command, $"{node}", folder, port.ToString(CultureInfo.InvariantCulture), settings])
        { RedirectStandardInput = true })!)];

        var host = await JournalNode.StartAsync(1, folder, port, settings);
        await ServeAsync(host.Services.GetRequiredService<ActorSystem>());
        foreach (var node in others)
        {
            node.Kill();
            await node.WaitForExitAsync();
        }

        Environment.Exit(0);
    }

    private static async Task RunClientAsync(string[] addresses)
    {
        using var client = new KvClient(new KvClientOptions([.. addresses.Select(address => new Uri(address))]));
        await LoadOrders.ServeAsync(order => RunAsync(order, order.Operation, request => client.Store.AskAsync(request)));
    }

    private static async Task RunPostgresAsync()
    {
        var server = await PostgresServer.Instance ?? throw new InvalidOperationException("PostgreSQL is not installed.");
        var settings = SqlPlugin.Hocon(server.ConnectionString("postgres")) + "\nakka.loglevel = WARNING";
        using var system = ActorSystem.Create("load", settings);
        var journal = SqlPlugin.WorkloadsIn(system);
        await LoadOrders.ServeAsync(order => PersistAsync(journal, order));
    }

    private static async Task ServeAsync(ActorSystem system)
    {
        var node = ShardedKvExtension.Get(system);
        var journal = new JournalWorkloads(
            system, ShardedKvPersistence.JournalPluginId, () => ShardedKvPersistence.Get(system).ReadJournal);
        if (await node.Store.AskAsync(new Put(Keys[0], Value), StartTimeMax) is not Done and var reply)
        {
            throw new InvalidOperationException($"The first put was answered with {reply}.");
        }

        await LoadOrders.ServeAsync(order => order.Operation.Split('-') switch
        {
            ["persist"] => PersistAsync(journal, order),
            ["ask", var operation] => RunAsync(order, operation, request => node.Region.Ask<KvReply>(request)),
            _ => RunAsync(order, order.Operation, request => node.Store.AskAsync(request)),
        });
    }

    private static Task<LoadResult> RunAsync(LoadOrder order, string operation, Func<KvRequest, Task<KvReply>> ask) =>
        operation switch
        {
            "fill" => LoadOrders.FillAsync(key => ask(new Put(Keys[key], Value)), reply => reply is Done),
            "put" => LoadOrders.RunAsync(order, key => ask(new Put(Keys[key], Value)), reply => reply is Done),
            "get" => LoadOrders.RunAsync(order, key => ask(new Get(Keys[key])), reply => reply is Found),
            _ => throw new ArgumentException($"There is no operation '{operation}'.", nameof(operation)),
        };

    private static async Task<LoadResult> PersistAsync(JournalWorkloads journal, LoadOrder order)
    {
        var figures = await journal.PersistAsync(order.Callers, order.Time);
        return new LoadResult(figures.Milliseconds.Length, figures.EventsPerSecond, figures.Percentile(99), 0);
    }
}
