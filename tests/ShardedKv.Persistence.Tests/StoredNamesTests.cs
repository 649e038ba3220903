using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The events and snapshots that earlier versions stored under stable names open whole.</summary>
/// <remarks>Each file in Fixtures/Names is the data directory of a node, and is named after the commit that wrote it.
/// To add one, run this class in a clone of that commit, with SKV_NAMES_FIXTURE set to the file's path.</remarks>
public sealed class StoredNamesTests : IDisposable
{
    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Names");
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly Ordered Order = new("Köln 😀", 1.50m, DayOfWeek.Friday);

    private readonly TestFolder _folder = new();

    public static TheoryData<string> Files => new(Directory.GetFiles(Fixtures).Select(file => Path.GetFileName(file)));

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Files))]
    public async Task Those_of_an_earlier_version_are_read(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), _folder.Path);
        await RunAsync(CheckAsync);
    }

    [Fact]
    public async Task Those_of_this_version_are_read_in_the_same_way()
    {
        await RunAsync(async (journal, snapshots) =>
        {
            await journal.Write(journal.Event(1, Order));
            await snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new("order", 1, default), Order), Patience);
        });
        await StoredFolder.PackIfAskedAsync("SKV_NAMES_FIXTURE", _folder.Path);
        await RunAsync(CheckAsync);
    }

    private static async Task CheckAsync(JournalDriver journal, IActorRef snapshots)
    {
        var load = new LoadSnapshot("order", SnapshotSelectionCriteria.Latest, long.MaxValue);
        Assert.Equal(Order, Assert.Single((await journal.Replay()).Events).Payload);
        Assert.Equal(Order, (await snapshots.Ask<LoadSnapshotResult>(load, Patience)).Snapshot.Snapshot);
    }

    private async Task RunAsync(Func<JournalDriver, IActorRef, Task> use)
    {
        var setup = BootstrapSetup.Create().WithConfig($"{NodeSpec.In(_folder.Path)}akka.loglevel = ERROR");
        var system = ActorSystem.Create("shop", setup.And(new KvEventTypes().Add<Ordered>("ordered")));
        try
        {
            await use(new(system, "order"), Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(null));
        }
        finally
        {
            await system.Terminate();
        }
    }

    private sealed record Ordered(string Product, decimal Price, DayOfWeek Delivery);
}
