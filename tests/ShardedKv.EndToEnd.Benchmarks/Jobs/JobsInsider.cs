using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;
using Shop.Orders;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Runs inside each shop of a <see cref="JobsRun"/>. It changes a collection to which every release adds an
/// index, and at the end compares everything with a recount.</summary>
internal sealed class JobsInsider : ExtensionIdProvider<JobsInsider>, IExtension
{
    public const string CheckFile = "check";
    public const string Passed = "Check passed";
    public const string Refused = "A put of an old release was refused.";

    private static readonly KvIndex<int[], int>[] Indexes = [.. Enumerable.Range(0, 3)
        .Select(field => new KvIndex<int[], int>($"field{field}", value => value[field]) { IsUnique = field == 0 })];

    public static string[] SettingsFor(string folder) =>
    [
        $"--Akka:extensions:1={typeof(JobsInsider).FullName}, {typeof(JobsInsider).Assembly.GetName().Name}",
        $"--Akka:jobs-folder={folder}",
    ];

    /// <summary>The shops that start from now on have so many more indexes.</summary>
    public static void Release(string folder, byte release) =>
        File.WriteAllBytes(Path.Combine(folder, "release"), [release]);

    public override JobsInsider CreateExtension(ExtendedActorSystem system)
    {
        var folder = system.Settings.Config.GetString("akka.jobs-folder");
        var values =
            new KvCollection<int[]>("values", Indexes[..(1 + File.ReadAllBytes(Path.Combine(folder, "release"))[0])]);
        var check = Path.Combine(folder, CheckFile);
        _ = RepeatAsync(system, 50, store => File.Exists(check) ? Task.CompletedTask : ChangeAsync(store, values));
        _ = RepeatAsync(system, 2_000, store => values.BuildIndexesAsync(store));
        _ = RepeatAsync(system, 10_000, store =>
            File.Exists(check) ? CheckAsync(system, store, values) : Task.CompletedTask);
        return this;
    }

    private static async Task RepeatAsync(ActorSystem system, int pause, Func<IKvStore, Task> step)
    {
        while (!system.WhenTerminated.IsCompleted)
        {
            await Task.Delay(pause);
            try
            {
                await (system.HasExtension<ShardedKvExtension>()
                    ? step(ShardedKvExtension.Get(system).Store) : Task.CompletedTask);
            }
            catch (Exception failure)
            {
                Console.WriteLine($"Insider: {failure.GetType().Name}: {failure.Message}");
            }
        }
    }

    private static async Task ChangeAsync(IKvStore store, KvCollection<int[]> values)
    {
        var (random, id) = (Random.Shared, $"{Random.Shared.Next(10_000)}");
        try
        {
            await (random.Next(5) == 0
                ? values.DeleteAsync(store, id)
                : values.PutAsync(store, id, [random.Next(20_000), random.Next(50), random.Next(-50, 50)]));
        }
        catch (KvIndexException refusal) when (refusal.ConflictingId is null)
        {
            Console.WriteLine(Refused);
        }
    }

    private static async Task CheckAsync(ActorSystem system, IKvStore store, KvCollection<int[]> values)
    {
        var events = await ShardedKvPersistence.Get(system).ReadJournal.CurrentAllEvents(Offset.NoOffset())
            .Select(envelope => envelope.Event).RunWith(Sink.Seq<object>(), system);
        var orders = events.OfType<Billing>().GroupBy(billing => billing.OrderId, (_, all) => all.Last()).ToHashSet();
        var sales = await store.WithPrefix("{sales}/product/").ScanAsync<int>("")
            .ToDictionaryAsync(one => one.Key, one => one.Value);
        var indexed = await PlacedOrders.All.FindAsync(store, PlacedOrders.ByCustomer.All()).ToListAsync();
        var (reminders, all) =
            (KvReminders.Get(system, PlacedOrders.Reminders), await values.ListAsync(store).ToListAsync());
        var restored = orders.Count(order => order.Customer.StartsWith("r1", StringComparison.Ordinal));
        var holds = new Dictionary<string, bool>
        {
            ["there are restored and newer orders"] = restored > 0 && restored < orders.Count,
            ["every unpaid order has expired"] = !orders.Any(order => order.IsOpen()),
            ["none has expired early"] = !orders.Any(order => order.ExpiredAt < order.PayBy),
            ["no reminder is left"] = !await reminders.ListAsync().Concat(reminders.ListFailedAsync()).AnyAsync(),
            ["the sales match"] =
                sales.ToHashSet().SetEquals(events.OfType<ItemOrdered>().CountBy(item => item.Product)),
            ["the orders by customer match"] =
                indexed.Count == orders.Count && orders.SetEquals(indexed.Select(one => one.Value)),
        };
        foreach (var (field, index) in Indexes.Index())
        {
            var found = await values.FindAsync(store, index.All()).Select(one => one.Key).ToListAsync();
            holds[$"{index.Name} matches"] =
                all.Count > 0 && all.OrderBy(one => one.Value[field]).Select(one => one.Key).SequenceEqual(found);
        }

        var delays =
            orders.Select(order => (order.ExpiredAt - order.PayBy)?.TotalSeconds).OfType<double>().Order().ToList();
        Console.WriteLine(holds.ContainsValue(false)
            ? $"Check failed. These are false: {string.Join("; ", holds.Keys.Where(claim => !holds[claim]))}."
            : $"{Passed}: {events.Count} events, {orders.Count} orders of which {restored} were restored, {all.Count} "
                + $"indexed values, {delays.Count} expiries after {delays[0]:0.000} to {delays[^1]:0} s, median "
                + $"{delays[delays.Count / 2]:0.00} s.");
    }
}
