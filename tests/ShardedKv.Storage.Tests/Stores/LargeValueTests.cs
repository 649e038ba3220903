using ShardedKv.Storage.Sqlite;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests.Stores;

/// <summary>Values that do not fit into a page lie in a table of their own, beside those that were written before there was one.</summary>
public sealed class LargeValueTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly TemporaryDirectory directory = new();
    private readonly StoreModel model = new();

    private string FilePath => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Fact]
    public void A_store_of_the_format_before_takes_the_newest_once_it_may_and_keeps_its_rows()
    {
        Write(mayUpgrade: false, ("a", Large('a')), ("b", Large('b')), ("c", Large('c')), ("d", "small"));
        Assert.Equal(StoreFile.FirstFormat, Number("SELECT format FROM store"));

        Write(mayUpgrade: true, ("b", Large('B')), ("c", null), ("d", Large('d')));

        Assert.Equal((StoreFile.NewestFormat, 2L), (Number("SELECT format FROM store"), Number("SELECT count(*) FROM large")));
        Assert.Equal([Large('a'), Large('B'), "none", Large('d')], Read("a", "b", "c", "d"));
    }

    [Fact]
    public async Task What_is_overwritten_or_deleted_leaves_no_value_behind()
    {
        Write(mayUpgrade: true, [.. "abcdef".Select(key => ($"{key}", (string?)Large(key)))]);
        Assert.Equal(6, Number("SELECT count(*) FROM large"));

        Write(mayUpgrade: true, ("a", "small"), ("b", null), ("c", Large('C')));
        var removed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (var store = ReplicaStore.Open(FilePath, new OrderedStoreOptions
        {
            Probe = step => _ = step == FlushStep.Removed && removed.TrySetResult(),
        }))
        {
            store.Write(model.NextDeletingRange(1, "e", "g"));
            await store.FlushAsync().WaitAsync(Patience);
            await removed.Task.WaitAsync(Patience);
        }

        Assert.Equal(2, Number("SELECT count(*) FROM large"));
        Assert.Equal(["small", "none", Large('C'), Large('d'), "none", "none"], Read("a", "b", "c", "d", "e", "f"));
    }

    private static string Large(char letter) => new(letter, 5_000);

    private void Write(bool mayUpgrade, params (string Key, string? Value)[] writes)
    {
        using var store = ReplicaStore.Open(FilePath, new OrderedStoreOptions { MayUpgrade = () => mayUpgrade });
        store.Write(model.Next(1, writes));
    }

    private string[] Read(params string[] keys)
    {
        using var store = ReplicaStore.Open(FilePath, new OrderedStoreOptions());
        using var snapshot = store.Snapshot();
        return [.. keys.Select(key => StoreModel.Get(snapshot, key) ?? "none")];
    }

    private long Number(string sql)
    {
        using var connection = SqliteConnection.OpenReader(FilePath);
        return connection.Number(sql);
    }
}
