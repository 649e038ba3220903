using ShardedKv.Actors.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests;

/// <summary>Three nodes with default settings, whose round trips take 150 ms, or 300 ms through a relay.</summary>
[Trait("Category", "Long")]
public sealed class DistantClusterTests : IDisposable
{
    private static readonly TimeSpan Patience = TestCluster.Patience;
    private static readonly Key[] Counters = [.. Enumerable.Range(0, 8).Select(i => Key.FromText($"counter/{i}"))];

    private readonly string _folder = Directory.CreateTempSubdirectory("skv-distant-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_features_work_between_distant_nodes()
    {
        await using var cluster = new TestCluster(3) { RoundTrip = TimeSpan.FromMilliseconds(150) };
        await cluster.StartAllAsync();
        await cluster.SettledAsync(0);

        // The transactions meet each other's locks, and so have to lock one shard after the other.
        await Task.WhenAll(
            TransactAsync(cluster[0].Store, "first"), TransactAsync(cluster[1].Store, "second"),
            WatchAsync(cluster, cluster[1].Store), LockAsync(cluster, cluster[1].Store),
            UploadAsync(cluster[2].Store, cluster[0].Store), MoveAsync(cluster));
        await ReadAsync(cluster[0].Store, cluster[1].Store, count: 2);

        cluster.Cut(0, 1);
        var backup = await BackUpDuringWritesAsync(cluster);
        await TransactAsync(cluster[0].Store, "relayed");

        cluster.Heal(0);
        await cluster[2].Operator.RestoreAsync(
            new() { From = new() { Target = backup }, Prefix = Key.FromText("counter/"), Overwrite = true });
        await cluster.StopAsync(2);
        await ReadAsync(cluster[0].Store, cluster[1].Store, count: 2);
    }

    [Fact]
    public async Task The_features_work_at_a_client_node_that_is_far_from_near_nodes()
    {
        await using var cluster = new TestCluster(3) { ClientRoundTrip = TimeSpan.FromMilliseconds(150) };
        await cluster.StartAllAsync();
        await cluster.SettledAsync(0);
        var far = (await cluster.ClientAsync()).Store;

        await Task.WhenAll(
            TransactAsync(far, "first"), TransactAsync(far, "second"), TransactAsync(cluster[0].Store, "near"),
            WatchAsync(cluster, far), LockAsync(cluster, far), UploadAsync(far, far));

        await ReadAsync(far, far, count: 3);
    }

    /// <summary>With an id, the shards keep the results even if a busy machine makes them finish it by themselves.
    /// </summary>
    private static Task<TransactionDone> TransactAsync(IKvStore store, string id)
    {
        var transaction = new Transaction([], [.. Counters.Select(key => new Increment(key))], []);
        return AskAsync<TransactionDone>(store, transaction with { Id = RequestId.FromText(id) });
    }

    private static async Task ReadAsync(IKvStore one, IKvStore other, int count)
    {
        var many = await AskAsync<ManyAnswered>(one, new GetMany([.. Counters]));
        var bounded = new Get(Counters[0]) { Tier = ReadTier.Bounded(TimeSpan.FromSeconds(10)) };
        var listed = await AskAsync<Scanned>(other, new Scan(KeyRange.Prefix("counter/")));

        Assert.All(many.Replies, reply => Assert.Equal('0' + count, Assert.IsType<Found>(reply).Value.Span[0]));
        await AskAsync<Found>(other, bounded);
        Assert.Equal(Counters, listed.Rows.Select(row => row.Key));
    }

    private static async Task WatchAsync(TestCluster cluster, IKvStore watcher)
    {
        var key = Key.FromText("watched/k");
        await using var watch = watcher.WatchAsync(new Watch(KeyRange.Prefix("watched/")), Patience)
            .GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        await AskAsync<Done>(cluster[0].Store, new Put(key, "v"u8.ToArray()));

        await TestCluster.UntilAsync(async () => await watch.MoveNextAsync() && !watch.Current.Changes.IsEmpty);
        Assert.Equal(key, Assert.Single(watch.Current.Changes).Key);
    }

    private static async Task LockAsync(TestCluster cluster, IKvStore waiter)
    {
        var name = Key.FromText("lock");
        var first = await cluster[0].Store.LockAsync(name);
        var next = waiter.LockAsync(name);

        await AskAsync<Done>(
            cluster[0].Store, new Put(Key.FromText("fenced"), "v"u8.ToArray()) { Holding = first.Token });
        await first.DisposeAsync();

        await using var second = await next.WaitAsync(Patience);
        Assert.NotEqual(first.Token, second.Token);
    }

    private static async Task UploadAsync(IKvStore writer, IKvStore reader)
    {
        var large = new byte[512 << 10];
        new Random(1).NextBytes(large);

        Assert.IsType<Done>(await writer.PutObjectAsync(Key.FromText("large"), new MemoryStream(large)));

        Assert.Equal(large, (await reader.GetAsync<byte[]>("large"))!);
    }

    private static async Task MoveAsync(TestCluster cluster)
    {
        var shards = (await cluster.MetaAsync(0, meta => !meta.Configurations.IsEmpty)).LastConfiguration().Shards;
        var move = new Move(shards[0].Shard, shards.First(shard => shard.Group != shards[0].Group).Group);

        Assert.IsType<OperationAnswer.Done>(
            await cluster[2].Operator.ChangeAsync(RequestId.FromText("move"), move, Patience));
    }

    /// <summary>A cut fails if a write gets into a log before all groups have answered.</summary>
    private async Task<string> BackUpDuringWritesAsync(TestCluster cluster)
    {
        var (directory, attempts) = ("", 0);
        var backup = TestCluster.UntilAsync(async () =>
        {
            try
            {
                directory = Path.Combine(_folder, $"backup-{++attempts}");
                await cluster[0].Operator.BackUpAsync(new() { Directory = directory });
                return true;
            }
            catch (BackupException)
            {
                return false;
            }
        });
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
        {
            while (!backup.IsCompleted)
            {
                await AskAsync<Done>(cluster[2].Store, new Put(Key.FromText($"load/{writer}"), "v"u8.ToArray()));
            }
        }).Append(backup));
        return directory;
    }

    private static async Task<T> AskAsync<T>(IKvStore store, KvRequest request) =>
        Assert.IsType<T>(await store.AskAsync(request, Patience));
}
