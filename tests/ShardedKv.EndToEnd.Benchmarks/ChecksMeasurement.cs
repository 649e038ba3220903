using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>What it costs to make sure that values and events come back.</summary>
/// <remarks>Both sides use one node, in short turns, because two processes differ by more than the cost. One node is
/// also the worst case: replication would add the same work to both.</remarks>
internal static class ChecksMeasurement
{
    public const string Usage = """
        checks [ROUNDS]
          Puts and Persist at one embedded node with default settings, in turn with and without the check that an object
          comes back. The small types are those of the template. The default is 20 rounds.
        """;

    private const int Keys = 1_000;
    private const int CallersMax = 32;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);

    public static async Task RunAsync(int rounds, string folder, TextWriter output)
    {
        using var host = new HostBuilder().ConfigureServices(services => services.AddShardedKvStore().AddAkka(
            "checks",
            akka => akka.AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
                .WithShardedKv(options => options.DataDirectory = folder)
                .WithShardedKvPersistence()
                .WithEventTypes(types => types.Add<ItemAdded>("item-added").Add<UncheckedNamed>("unchecked-1"))))
            .Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var store = host.Services.GetRequiredService<KvStore>();
        var plain = store.WithSerializer(new PlainJson());
        var lines = new KvCollection<CartLine>("lines", new KvIndex<CartLine, string>("product", line => line.Product));
        var actors = Enumerable.Range(0, CallersMax)
            .Select(caller => system.ActorOf(Props.Create(() => new Writer($"cart-{caller}")))).ToArray();
        var small = new CartLine("17", "book");
        var large = new Cart([.. Enumerable.Range(0, 100).Select(line => new CartLine($"{line}", "a thick book"))]);

        await output.WriteLineAsync(
            "| Write | Callers | Checked, a second | Unchecked | Ratio |\n|---|---|---|---|---|");
        await PutsAsync("Put of a record", small);
        await CompareAsync(
            "Put into a collection",
            (_, number) => lines.PutAsync(store, $"{number % Keys}", small),
            (_, number) => lines.PutAsync(plain, $"{number % Keys}", small));
        await PutsAsync("Put of 100 records", large);
        await PutsAsync("Put of a record that is read back", new Validated<CartLine>(small));
        await PutsAsync("Put of 100 records that are read back", new Validated<Cart>(large));
        await EventsAsync("Persist of a named event", new ItemAdded("17", "book"), new UncheckedNamed("17", "book"));
        await EventsAsync(
            "The same, beside Akka's serializer", new ItemAdded("17", "book"), new Unchecked("17", "book"));
        await EventsAsync("Persist with Akka's serializer", new Unnamed("17", "book"), new Unchecked("17", "book"));
        await host.StopAsync();

        Task PutsAsync<T>(string name, T value) => CompareAsync(
            name,
            (_, number) => store.PutAsync($"{number % Keys}", value),
            (_, number) => plain.PutAsync($"{number % Keys}", value));

        Task EventsAsync(string name, object withCheck, object without) => CompareAsync(
            name, (caller, _) => actors[caller].Ask(withCheck), (caller, _) => actors[caller].Ask(without));

        async Task CompareAsync(string name, params Func<int, int, Task>[] sides)
        {
            foreach (var side in sides)
            {
                await RateAsync(side, CallersMax, WarmUp);
            }

            foreach (var callers in (int[])[1, CallersMax])
            {
                double[][] rates = [new double[rounds], new double[rounds]];
                for (var turn = 0; turn < 2 * rounds; turn++)
                {
                    var side = (turn + (turn / 2)) % 2;
                    rates[side][turn / 2] = await RateAsync(sides[side], callers, Turn);
                }

                var ratio = MedianOf(rates[0].Zip(rates[1], (one, other) => one / other));
                await output.WriteLineAsync(
                    $"| {name} | {callers} | {MedianOf(rates[0]):N0} | {MedianOf(rates[1]):N0} | {ratio:F2} |");
            }
        }
    }

    private static double MedianOf(IEnumerable<double> numbers) =>
        numbers.Order().ToArray() is var sorted ? (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2 : 0;

    private static async Task<double> RateAsync(Func<int, int, Task> write, int callers, TimeSpan time)
    {
        var (watch, count) = (Stopwatch.StartNew(), 0);
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            while (watch.Elapsed < time)
            {
                await write(caller, Interlocked.Increment(ref count));
            }
        }));
        return count / watch.Elapsed.TotalSeconds;
    }

    private sealed record CartLine(string CartId, string Product);

    private sealed record Cart(CartLine[] Lines);

    /// <summary>Its constructor has code of its own, so every put is read back.</summary>
    private sealed record Validated<T>(T Value)
    {
        public T Value { get; } = Value ?? throw new ArgumentNullException(nameof(Value));
    }

    private sealed record ItemAdded(string CartId, string Product);

    private sealed record Unnamed(string CartId, string Product);

    [KvUnchecked]
    private sealed record UncheckedNamed(string CartId, string Product);

    [KvUnchecked]
    private sealed record Unchecked(string CartId, string Product);

    /// <summary>System.Text.Json by itself.</summary>
    private sealed class PlainJson : IKvSerializer
    {
        private static readonly JsonSerializerOptions Options =
            new(JsonSerializerDefaults.Web) { IncludeFields = true };

        public ReadOnlyMemory<byte> Serialize<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Options);

        public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize<T>(bytes.Span, Options)!;
    }

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer(string id)
        {
            PersistenceId = id;
            CommandAny(happened => Persist(new Tagged(happened, ["carts"]), _ => Sender.Tell(LastSequenceNr)));
        }

        public override string PersistenceId { get; }
    }
}
