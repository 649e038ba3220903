using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The rebuilds and large events that earlier versions have left unfinished are finished.</summary>
/// <remarks>Each file in Fixtures/ReadModels is the data directory of a node, and is named after the commit that wrote
/// it. To add one, run this class with that commit's libraries, and with SKV_READ_MODELS_FIXTURE set to the file's
/// path.</remarks>
public sealed class StoredReadModelsTests : DoubleSpec, IDisposable
{
    private const int Many = 1_200;

    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures", "ReadModels");
    private static readonly KvIndex<int, int> ByRow = new("row", row => row) { IsUnique = true };
    private static readonly KvCollection<int> Seats = new("rebuilt/seats", ByRow);

    private readonly TestFolder _folder = new();

    public static TheoryData<string> Files => new(Directory.GetFiles(Fixtures).Select(file => Path.GetFileName(file)));

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Files))]
    public async Task Those_of_an_earlier_version_are_finished(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), _folder.Path);
        await RunAsync(FinishAsync);
    }

    [Fact]
    public async Task Those_of_this_version_are_finished()
    {
        await RunAsync(BeginAsync);
        await StoredFolder.PackIfAskedAsync("SKV_READ_MODELS_FIXTURE", _folder.Path);
        await RunAsync(FinishAsync);
    }

    private static KvProjection Of(string name, Func<EventEnvelope, KvTransaction, Task> handler) =>
        new(name, "t", handler) { ReadModelPrefix = $"{name}/", BatchSize = 1 };

    private static async Task SeatAsync(EventEnvelope envelope, KvTransaction transaction)
    {
        var row = (int)envelope.SequenceNr + (envelope.IsReplay() ? 1 : 0);
        await Seats.PutAsync(transaction, $"{envelope.SequenceNr}", row);
        transaction.Put("rebuilt/sum", await transaction.GetAsync<int>("rebuilt/sum") + row);
    }

    /// <summary>Leaves a rebuild that has replayed one of two events, and a plan of which one step is applied.</summary>
    private async Task BeginAsync(KvStore store)
    {
        var held = new LevelStore(store)
        {
            After = request => request is Transaction step && step.Then.Any(one => one.Key.Span.StartsWith("large/"u8))
                ? Task.Delay(-1)
                : Task.CompletedTask,
        };
        var projections = ShardedKvPersistence.Get(Start(store: held)).Projections;
        var journal = new JournalDriver(System, "p");
        await journal.Write(journal.Event(1, new Tagged("e", ["t"])), journal.Event(2, new Tagged("e", ["t"])));
        projections.Start(Of("rebuilt", (envelope, transaction) =>
            envelope.IsReplay() && envelope.SequenceNr == 2 ? Task.Delay(-1) : SeatAsync(envelope, transaction)));
        await projections.WaitAsync("rebuilt", Patience);
        await projections.RebuildAsync("rebuilt");
        projections.Start(Of("large", (_, transaction) =>
        {
            Enumerable.Range(0, Many).ToList().ForEach(number => transaction.Put($"large/{number}", number));
            return Task.CompletedTask;
        }));
        await UntilAsync(async () => await store.CountAsync("large/") > 0
            && (await projections.GetStatusAsync("rebuilt")).RebuiltPercent == 50);
    }

    private async Task FinishAsync(KvStore store)
    {
        Assert.InRange(await store.CountAsync("large/"), 1, Many - 1);
        var projections = ShardedKvPersistence.Get(Start(store: store)).Projections;
        projections.Start(Of("rebuilt", (envelope, transaction) =>
            envelope.SequenceNr == 2 ? SeatAsync(envelope, transaction) : throw new InvalidOperationException()));
        projections.Start(Of("large", (_, _) => Task.CompletedTask));

        await projections.WaitForRebuildAsync("rebuilt", Patience);
        await projections.WaitAsync("large", Patience);

        Assert.Equal((5, Many), (await store.GetAsync<int>("rebuilt/sum"), await store.CountAsync("large/")));
        Assert.Equal([2, 3], await Seats.FindAsync(store, ByRow.All()).Select(seat => seat.Value).ToListAsync());
    }

    private async Task RunAsync(Func<KvStore, Task> use)
    {
        var node = ActorSystem.Create("node", $"{NodeSpec.In(_folder.Path)}akka.loglevel = ERROR");
        try
        {
            var store = ShardedKvExtension.Get(node).Store.WithTimeout(Patience);
            await store.WaitUntilReadyAsync();
            await use(store);
            await System.Terminate();
        }
        finally
        {
            await node.Terminate();
        }
    }
}
