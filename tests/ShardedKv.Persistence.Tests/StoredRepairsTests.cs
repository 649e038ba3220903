using System.Text.Json;
using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Node.Data;
using ShardedKv.Persistence.Tests.Repairs;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The events that earlier versions have erased or restored count once.</summary>
/// <remarks>Each file in Fixtures/Repairs is the data directory of a node, and is named after the commit that wrote it.
/// To add one, run this class with that commit's libraries, and with SKV_REPAIRS_FIXTURE set to the file's path.
/// </remarks>
public sealed class StoredRepairsTests : ProjectionSpec, IDisposable
{
    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Repairs");

    private readonly TestFolder _folder = new();

    public static TheoryData<string> Files => new(Directory.GetFiles(Fixtures).Select(file => Path.GetFileName(file)));

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Files))]
    public async Task Those_of_an_earlier_version_count_once(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), _folder.Path);
        await RunAsync(FinishAsync);
    }

    [Fact]
    public async Task Those_of_this_version_count_once()
    {
        await RunAsync(BeginAsync);
        await StoredFolder.PackIfAskedAsync("SKV_REPAIRS_FIXTURE", _folder.Path);
        await RunAsync(FinishAsync);
    }

    /// <summary>Leaves an erased entity with its export, and a restored one whose events the projection has yet to get.
    /// </summary>
    private async Task BeginAsync(KvStore store)
    {
        var support = new Support(store);
        await WriteAsync("erased", 1, 3);
        await WriteAsync("restored", 1, 2);
        await CaughtUpAsync();
        await Projections.PauseAsync("log");
        var export = await support.ExportAsync("erased");
        await store.PutAsync("export", export.ConvertAll(line => JsonSerializer.Serialize(line, ExportJson.Default.ExportLine)));
        await support.EraseAsync("erased");
        await support.ImportAsync(await support.ExportAsync("restored"), "replace");
    }

    private async Task FinishAsync(KvStore store)
    {
        var export = await store.GetAsync<List<string>>("export");
        await new Support(store).ImportAsync(
            export!.Select(line => JsonSerializer.Deserialize(line, ExportJson.Default.ExportLine)!));
        await WriteAsync("restored", 3, 3);
        await Projections.ResumeAsync("log");

        Assert.Null((await CaughtUpAsync()).Warning);
        Assert.Equal([Numbers(3), Numbers(3)], await store.ScanAsync<string>("log/").Select(one => one.Value).ToListAsync());
    }

    private async Task RunAsync(Func<KvStore, Task> use)
    {
        var node = ActorSystem.Create("node", $"{NodeSpec.In(_folder.Path)}akka.loglevel = ERROR");
        try
        {
            var store = ShardedKvExtension.Get(node).Store.WithTimeout(Patience);
            await store.WaitUntilReadyAsync();
            ShardedKvPersistence.Get(Start(store: store)).Projections.Start(Log());
            await use(store);
            await System.Terminate();
        }
        finally
        {
            await node.Terminate();
        }
    }
}
