using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Progress;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>A value that is uploaded after most shards were copied, and before that of its key is.</summary>
public sealed class LargeValuesInBackupsTests : IDisposable
{
    private const int Shards = 16;

    /// <summary>Of the last shard.</summary>
    private static readonly Key Name = Enumerable.Range(0, 1000).Select(number => Key.FromText($"disk-{number}"))
        .First(key => RoutingKey.Of(key.Span, KeyHashing.WholeKey).Value >= RoutingRange.EndMax / Shards * (Shards - 1));

    private readonly BackupFolder _folder = new();
    private readonly byte[] _bytes = new byte[50 * KvStoreObjects.PartBytes];

    public LargeValuesInBackupsTests() => new Random(1).NextBytes(_bytes);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task It_is_in_the_backup_with_all_its_parts()
    {
        await using var source = await StartAsync();
        await using var target = await StoreInProcess.StartAsync(3);

        await _folder.BackUpAsync(source, "b");
        var restored = await _folder.RestoreAsync(target, "b");

        // Beside 100 small keys: its key, its record, its parts, and the sign of life of an upload if a shard was copied during it.
        Assert.Empty(restored.Different);
        Assert.InRange(restored.Rows, 100 + 2 + 50, 100 + 2 + 50 + 1);
        await using var content = (await target.OpenObjectAsync(Name))!;
        using var copy = new MemoryStream();
        await content.CopyToAsync(copy);
        Assert.Equal(_bytes, copy.ToArray());
    }

    [Fact]
    public async Task Its_key_is_named_when_the_parts_are_gone_by_the_end_of_the_backup()
    {
        await using var source = await StartAsync();
        source.Instead = request => request is Get ? new NotFound() : null;
        using var cluster = new ClusterClient(new([source.Address]), TimeSpan.FromSeconds(20));
        var run = new BackupRun(cluster, new ProgressLines(TextWriter.Null, TimeProvider.System), TimeProvider.System);

        await run.RunAsync(_folder.Sub("b"), default);

        Assert.Equal([Name], run.Incomplete);
    }

    private async Task<StoreInProcess> StartAsync()
    {
        var source = await StoreInProcess.StartAsync(Shards);
        StoreRows.Fill(source, 100);
        source.ExportInstead = shard =>
        {
            if (shard.Value == Shards - 1)
            {
                Assert.IsType<Done>(source.PutObjectAsync(Name, new MemoryStream(_bytes)).GetAwaiter().GetResult());
            }

            return null;
        };
        return source;
    }
}
