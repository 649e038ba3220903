using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using ShardedKv.Actors;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Journals;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The applications whose calls are measured. Each runs as a <see cref="LoadProcess"/>.</summary>
/// <remarks>They also run on the libraries of earlier builds, so they keep to the released API.</remarks>
internal static class EmbeddedLoad
{
    public const string Command = "load";

    private const int Accounts = 8;

    private static readonly TimeSpan StartTimeMax = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan AuditTime = TimeSpan.FromMilliseconds(20);
    private static readonly byte[] Value = LoadOrders.NewValue();
    private static readonly string[] Texts = [.. Enumerable.Range(0, LoadOrders.Keys).Select(LoadOrders.KeyOf)];
    private static readonly Key[] Keys = [.. Texts.Select(text => Key.FromText(text))];

    public static Task RunAsync(string[] arguments) => arguments switch
    {
        ["one-node", var folder] => RunOneNodeAsync(folder),
        ["member", var node, var folder, var port] => RunMemberAsync(Number(node), folder, Number(port)),
        ["sharded-member", var node, var folder, var port] =>
            RunMemberAsync(Number(node), folder, Number(port), isSharded: true),
        ["bare-member", var node, var folder, var port] => RunBareMemberAsync(Number(node), folder, Number(port)),
        ["client", .. var addresses] => RunClientAsync(addresses),
        ["postgresql", var standbys] => WithPostgresAsync(Number(standbys), server => RunSqlJournalAsync(server)),
        ["sharded-postgresql"] => WithPostgresAsync(standbys: 2, RunShardedSqlAsync),
        ["sql-member", var node, var port, var server] => RunSqlJournalAsync(server, (Number(node), Number(port))),
        ["documents"] => WithPostgresAsync(standbys: 2, RunSqlDocumentsAsync),
        ["marten", var program] => WithPostgresAsync(standbys: 2, server => RunMartenAsync(program, server)),
        _ => throw new ArgumentException($"There is no load '{string.Join(' ', arguments)}'.", nameof(arguments)),
    };

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static async Task RunOneNodeAsync(string folder)
    {
        using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("load", akka => akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithShardedKv(options => options.DataDirectory = folder))).Build();
        await host.StartAsync();
        await ServeAsync(host.Services.GetRequiredService<ActorSystem>());
        await host.StopAsync();
    }

    private static async Task RunMemberAsync(int node, string folder, int port, bool isSharded = false)
    {
        var host = await JournalNode.StartAsync(node, folder, port, isSharded ? EntityRegion.Hocon(node, port) : "");
        var system = host.Services.GetRequiredService<ActorSystem>();
        await (isSharded ? EntityRegion.StartAsync(system) : Task.CompletedTask);
        await ServeAsync(system);
        Environment.Exit(0);
    }

    private static async Task RunBareMemberAsync(int node, string folder, int port)
    {
        var file = Path.Combine(Directory.CreateDirectory(folder).FullName, $"n{node}");
        if (node > 1)
        {
            BareJournal.Follow(file, port + node - 1);
            await LoadOrders.ServeAsync(_ => throw new InvalidOperationException("A follower takes no orders."));
            return;
        }

        await BareJournal.LeadAsync(file, Enumerable.Range(port + 1, JournalNode.Nodes - 1));
        using var system = ActorSystem.Create(JournalNode.SystemName, $"akka.loglevel = WARNING\n{BareJournal.Hocon}");
        await ServeEntitiesAsync(new EntityLoad(system, () => throw new NotSupportedException()));
    }

    private static async Task RunClientAsync(string[] addresses)
    {
        using var client = new KvClient(new KvClientOptions([.. addresses.Select(address => new Uri(address))]));
        await LoadOrders.ServeAsync(order => CallAsync(order, client.Store));
    }

    private static async Task WithPostgresAsync(int standbys, Func<string, Task> serve)
    {
        var server = await PostgresServer.Instance ?? throw new InvalidOperationException("PostgreSQL is not installed.");
        using var replication = new PostgresStandbys(server.ConnectionString("postgres"), standbys);
        await replication.StartAsync();
        await serve(server.ConnectionString("postgres"));
    }

    private static async Task RunSqlDocumentsAsync(string server)
    {
        await using var source = NpgsqlDataSource.Create($"{server};{PostgresLoad.Tuning}");
        await LoadOrders.ServeAsync(order => DocumentLoad.RunAsync(order, values => new PostgresLoad(source, values)));
    }

    /// <summary>The program reads this process's orders, and its costs count as those of a child.</summary>
    private static async Task RunMartenAsync(string program, string server)
    {
        using var marten = Process.Start(program, [$"{server};{PostgresLoad.Tuning}"]);
        await marten.WaitForExitAsync();
    }

    /// <summary>The other two members are children, so their costs count as this process's.</summary>
    private static async Task RunShardedSqlAsync(string server)
    {
        var port = FreePorts.Blocks(JournalNode.Nodes).Remote;
        var others = Task.WhenAll(Enumerable.Range(2, JournalNode.Nodes - 1)
            .Select(node => Build.Current.StartAsync(["sql-member", $"{node}", $"{port}", server])));
        await RunSqlJournalAsync(server, (1, port));
        Array.ForEach(await others, other => other.Kill());
    }

    /// <param name="member">Null for an application without Akka.Cluster.</param>
    private static async Task RunSqlJournalAsync(string server, (int Node, int FirstPort)? member = null)
    {
        // Three members must share the server's 100 connections.
        var settings = member is var (node, port)
            ? $"{SqlPlugin.Hocon($"{server};Maximum Pool Size=30")}\n{EntityRegion.Hocon(node, port)}"
            : SqlPlugin.Hocon($"{server};Maximum Pool Size=90");
        var system = ActorSystem.Create(
            JournalNode.SystemName, $"{settings}\n{SqlPlugin.AsDefault}\nakka.loglevel = WARNING");
        var queries = SqlPlugin.AddTo(system);
        await (member is null ? Task.CompletedTask : EntityRegion.StartAsync(system));
        await ServeEntitiesAsync(new EntityLoad(system, queries));
    }

    private static Task ServeEntitiesAsync(EntityLoad entities) =>
        LoadOrders.ServeAsync(order => entities.RunAsync(order.Operation.Split('-', 2)[1], order));

    private static async Task ServeAsync(ActorSystem system)
    {
        var node = ShardedKvExtension.Get(system);
        var (store, region) = (node.Store, node.Region);
        var entities = new EntityLoad(system, () => ShardedKvPersistence.Get(system).ReadJournal);
        if (await store.AskAsync(new Put(Keys[0], Value), StartTimeMax) is not Done and var reply)
        {
            throw new InvalidOperationException($"The first put was answered with {reply}.");
        }

        ModelLoad? models = null;
        await LoadOrders.ServeAsync(order => order.Operation.Split('-', 3) switch
        {
            ["fill"] => LoadOrders.FillAsync(key => store.AskAsync(new Put(Keys[key], Value)), reply => reply is Done),
            ["entities", .. var step] => entities.RunAsync(string.Join('-', step), order),
            ["ask", var operation] => RequestAsync(order, operation, request => region.Ask<KvReply>(request)),
            ["request", var operation] => RequestAsync(order, operation, request => store.AskAsync(request)),
            ["queue", var step, var prefix] => new QueueLoad(store, prefix).RunAsync(step, order),
            ["models", var step] => (models ??= new(system, store)).RunAsync(step, order),
            ["documents", _, _] => DocumentLoad.RunAsync(order, values => new CollectionLoad(store, values)),
            _ => CallAsync(order, store),
        });
    }

    private static Task<LoadResult> RequestAsync(
        LoadOrder order, string operation, Func<KvRequest, Task<KvReply>> ask) => operation switch
        {
            "put" => LoadOrders.RunAsync(order, key => ask(new Put(Keys[key], Value)), reply => reply is Done),
            "get" => LoadOrders.RunAsync(order, key => ask(new Get(Keys[key])), reply => reply is Found),
            _ => throw new ArgumentException($"There is no operation '{operation}'.", nameof(operation)),
        };

    /// <summary>Calls the typed methods as the manual does.</summary>
    private static Task<LoadResult> CallAsync(LoadOrder order, IKvStore store) => order.Operation switch
    {
        "typed-put" => LoadOrders.RunAsync(order, key => store.PutAsync(Texts[key], Value), _ => true, IsFailure),
        "typed-get" => LoadOrders.RunAsync(
            order, key => store.GetAsync<byte[]>(Texts[key]), value => value is not null, IsFailure),
        "transfer" => LoadOrders.RunAsync(order, _ => TransferAsync(store), _ => true, IsFailure),
        "audit" => LoadOrders.RunAsync(order, _ => AuditAsync(store), _ => true, IsFailure),
        "check-balances" => CheckBalancesAsync(store),
        _ => throw new ArgumentException($"There is no operation '{order.Operation}'.", nameof(order)),
    };

    private static bool IsFailure(Exception failure) => failure is KvException;

    /// <summary>The keys have no hash tag, so the accounts are in several shards. Each begins with nothing.</summary>
    private static string Account(int number) => $"account/{number % Accounts}";

    private static Task<int> TransferAsync(IKvStore store)
    {
        var first = Random.Shared.Next(Accounts);
        var (payer, payee) = (Account(first), Account(first + Random.Shared.Next(1, Accounts)));
        return store.TransactAsync(async transaction =>
        {
            var left = await transaction.GetAsync<int>(payer) - 1;
            transaction.Put(payee, await transaction.GetAsync<int>(payee) + 1);
            transaction.Put(payer, left);
            return left;
        });
    }

    /// <summary>A wide and slow transaction, which conflicts with every transfer that commits meanwhile.</summary>
    private static Task<int> AuditAsync(IKvStore store) => store.TransactAsync(async transaction =>
    {
        var total = 0;
        for (var number = 0; number < Accounts; number++)
        {
            total += await transaction.GetAsync<int>(Account(number));
        }

        await Task.Delay(AuditTime);
        transaction.Put("total", total);
        return total;
    });

    private static async Task<LoadResult> CheckBalancesAsync(IKvStore store)
    {
        var balances = await Task.WhenAll(Enumerable.Range(0, Accounts).Select(at => store.GetAsync<int>(Account(at))));
        return new LoadResult(Accounts, 0, 0, Errors: Math.Abs(balances.Sum()));
    }
}
