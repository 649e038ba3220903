using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The transactions that earlier versions committed keep their results, and their retries change nothing.
/// </summary>
/// <remarks>Each file in Fixtures/Transactions is the data directory of a node, and is named after the commit that
/// wrote it. Its log has checks of lookups, and commits of several shards in one entry. To add one, run this class with
/// that commit's libraries, and with SKV_TRANSACTIONS_FIXTURE set to the file's path.</remarks>
public sealed class StoredTransactionsTests : IDisposable
{
    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Transactions");
    private static readonly KvIndex<int, int> ByRow = new("row", row => row);
    private static readonly KvCollection<int> Seats = new("seats", ByRow);
    private static readonly string[] Counters = [.. Enumerable.Range(0, 20).Select(number => $"counter/{number}")];

    private readonly TestFolder _folder = new();

    public static TheoryData<string> Files => new(Directory.GetFiles(Fixtures).Select(file => Path.GetFileName(file)));

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Files))]
    public async Task Those_of_an_earlier_version_are_applied_once(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), _folder.Path);
        await RunAsync(CheckAsync);
    }

    [Fact]
    public async Task Those_of_this_version_are_read_in_the_same_way()
    {
        await RunAsync(async store =>
        {
            await TakeSeatAsync(store);
            await TakeSeatAsync(store);
            await CountOnceAsync(store);
        });
        await StoredFolder.PackIfAskedAsync("SKV_TRANSACTIONS_FIXTURE", _folder.Path);
        await RunAsync(CheckAsync);
    }

    private static async Task CheckAsync(KvStore store)
    {
        Assert.All(await Task.WhenAll(Counters.Select(key => store.GetAsync<int>(key))), one => Assert.Equal(1, one));
        await CountOnceAsync(store);
        Assert.All(await Task.WhenAll(Counters.Select(key => store.GetAsync<int>(key))), one => Assert.Equal(1, one));

        await TakeSeatAsync(store);
        Assert.Equal([0, 1, 2], await Seats.FindAsync(store, ByRow.All()).Select(seat => seat.Value).ToListAsync());
    }

    private static Task TakeSeatAsync(KvStore store) => store.TransactAsync(async transaction =>
    {
        var row = (int)await Seats.CountAsync(transaction, ByRow.All());
        await Seats.PutAsync(transaction, $"{row}", row);
    });

    private static async Task CountOnceAsync(KvStore store)
    {
        var counting = new Transaction([], [.. Counters.Select(key => new Increment(Key.FromText(key)))], []);
        var reply = await store.AskAsync(counting with { Id = RequestId.FromText("once") });
        var done = Assert.IsType<TransactionDone>(reply);
        Assert.Equal(Counters.Length, done.Replies.Length);
        Assert.All(done.Replies, one => Assert.Equal(1, Assert.IsType<Counted>(one).Value));
    }

    private async Task RunAsync(Func<KvStore, Task> use)
    {
        var system = ActorSystem.Create("shop", $"{NodeSpec.In(_folder.Path)}akka.loglevel = ERROR");
        try
        {
            await use(ShardedKvExtension.Get(system).Store.WithTimeout(TimeSpan.FromSeconds(60)));
        }
        finally
        {
            await system.Terminate();
        }
    }
}
