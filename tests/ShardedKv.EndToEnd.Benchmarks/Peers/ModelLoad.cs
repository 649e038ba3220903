using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Projections that put one invoice into a collection for each event, and the actors that persist these.
/// </summary>
internal sealed class ModelLoad(ActorSystem system, IKvStore store)
{
    private const int Waits = 300;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan IdleTime = TimeSpan.FromMilliseconds(20);
    private static readonly KvIndex<Invoice, string> ByCustomer = new("customer", invoice => invoice.Customer);
    private static readonly KvIndex<Invoice, int> ByNumber = new("number", invoice => invoice.Number);
    private static readonly KvIndex<Invoice, int> ByUniqueNumber = new("number", invoice => invoice.Number)
    {
        IsUnique = true,
    };

    private readonly Lazy<IActorRef[]> _writers = new(() =>
        [.. Enumerable.Range(0, ModelWork.Writers).Select(id => system.ActorOf(Props.Create(() => new Writer(id))))]);

    private readonly ConcurrentQueue<int> _idle = new(Enumerable.Range(0, ModelWork.Writers));
    private int _projections;

    private KvProjections Projections => ShardedKvPersistence.Get(system).Projections;

    public Task<LoadResult> RunAsync(string step, LoadOrder order) => step switch
    {
        "fill" => FillAsync("backlog", ModelWork.Backlog),
        "persist" => LoadOrders.RunAsync(order, PersistAtIdleWriterAsync, _ => true),
        "indexes" => ModelWork.TimeAsync(order, () => CatchUpAsync(ByNumber)),
        "unique" => ModelWork.TimeAsync(order, () => CatchUpAsync(ByUniqueNumber)),
        "wait" => WaitAsync(),
        "large" => BuildLargeAsync(),
        "rebuild" => RebuildAsync(),
        _ => throw new ArgumentException($"There is no step '{step}'.", nameof(step)),
    };

    private Task<long> PersistAsync(int writer, string tag, int id) =>
        _writers.Value[writer % ModelWork.Writers].Ask<long>(new Write(tag, id), Patience);

    /// <summary>There are as many callers as writers, so one is always idle.</summary>
    private async Task<long> PersistAtIdleWriterAsync(int id)
    {
        _idle.TryDequeue(out var writer);
        var number = await PersistAsync(writer, "other", id);
        _idle.Enqueue(writer);
        return number;
    }

    private async Task<LoadResult> FillAsync(string tag, int events)
    {
        await Parallel.ForAsync(
            0, events, new ParallelOptions { MaxDegreeOfParallelism = 4 * ModelWork.Writers },
            async (id, _) => await PersistAsync(id, tag, id));
        return new(events, 0, 0, 0);
    }

    /// <summary>It is laid out as the template's, with the projection's name as the collection's hash tag.</summary>
    private KvCollection<Invoice> Start(string name, string tag, KvIndex<Invoice, int> second)
    {
        var invoices = new KvCollection<Invoice>($"{{{name}}}/invoices", ByCustomer, second);
        Projections.Start(new(name, tag, (envelope, transaction) =>
            invoices.PutAsync(transaction, $"{((Invoice)envelope.Event).Id}", (Invoice)envelope.Event))
        { ReadModelPrefix = $"{{{name}}}/" });
        return invoices;
    }

    private async Task<long> CatchUpAsync(KvIndex<Invoice, int> second)
    {
        var name = $"backlog-{++_projections}";
        var invoices = Start(name, "backlog", second);
        await Projections.WaitAsync(name, Patience);
        await Projections.PauseAsync(name);
        return await invoices.CountAsync(store);
    }

    private async Task<LoadResult> WaitAsync()
    {
        var name = $"wait-{++_projections}";
        Start(name, name, ByNumber);
        List<double> times = [];
        for (var id = 0; id < Waits; id++)
        {
            await Task.Delay(IdleTime);
            var began = Stopwatch.GetTimestamp();
            await Projections.WaitForEventAsync(name, "writer-0", await PersistAsync(0, name, id), Patience);
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        await Projections.PauseAsync(name);
        times.Sort();
        return new(Waits, 0, times[Waits * 99 / 100], 0) { MedianMilliseconds = times[Waits / 2] };
    }

    private async Task<LoadResult> BuildLargeAsync()
    {
        Start("large", "large", ByNumber);
        var filled = await FillAsync("large", ModelWork.Rebuilt);
        await Projections.WaitAsync("large", Patience);
        return filled;
    }

    private async Task<LoadResult> RebuildAsync()
    {
        await Projections.RebuildAsync("large");
        await Projections.WaitForRebuildAsync("large", Patience);
        return new(ModelWork.Rebuilt, 0, 0, 0);
    }

    private sealed record Write(string Tag, int Id);

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer(int id)
        {
            PersistenceId = $"writer-{id}";
            Command<Write>(write =>
                Persist(new Tagged(ModelWork.InvoiceOf(write.Id), [write.Tag]), _ => Sender.Tell(LastSequenceNr)));
        }

        public override string PersistenceId { get; }
    }
}
