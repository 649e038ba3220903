using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Single;
using ShardedKv.Backups.Writing;
using ShardedKv.Cli.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Operations;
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

        var manifest = await _folder.BackUpAsync(source, "b");
        var restored = await _folder.RestoreAsync(target, "b");

        Assert.Equal((101, 101), (manifest.Keys, restored.Keys));

        // Beside 100 small keys: its key, its record, its parts, and the sign of life of an upload if a shard was copied during it.
        Assert.Empty(restored.Different);
        Assert.InRange(restored.Rows, 100 + 2 + 50, 100 + 2 + 50 + 1);
        await using var content = (await target.OpenObjectAsync(Name))!;
        using var copy = new MemoryStream();
        await content.CopyToAsync(copy);
        Assert.Equal(_bytes, copy.ToArray());
    }

    [Theory]
    [InlineData(null, 4)]
    [InlineData("disk-", 1)]
    public async Task It_counts_as_one_key(string? prefix, int keys)
    {
        await using var store = await StoreInProcess.StartAsync(2);
        StoreRows.Fill(store, 3);
        await store.PutObjectAsync(Name, new MemoryStream(_bytes));
        await _folder.BackUpAsync(store, "b");

        var verified = await _folder.VerifyAsync("b", prefix);
        var restored = await _folder.RestoreAsync(store, "b", overwrite: true, prefix);

        var stored = BackupDirectory.Open(_folder.Sub("b")).Manifest();
        Assert.Equal(4, stored.Keys);
        Assert.Equal((keys, keys), (verified.Survey.Keys, restored.Keys));
        Assert.Equal(new ShardKeys(Same: keys, Since: 0, Wrong: 0), restored.Besides);
        Assert.Matches($"^verified: {keys} of {keys} keys", RestoreVerb.Verdict(restored));
    }

    [Fact]
    public async Task Its_key_is_named_when_the_parts_are_gone_by_the_end_of_the_backup()
    {
        await using var source = await StartAsync();
        source.Instead = request => request is Get ? new NotFound() : null;
        using var cluster = new ClusterClient(new([source.Address]), TimeSpan.FromSeconds(20));
        var layout = new SingleLayout(cluster, BackupDirectory.Create(_folder.Sub("b")));

        await new BackupWriter(cluster, BackupFolder.Unseen, cluster.Warn).RunAsync(layout, default);

        Assert.Equal([Name], layout.Incomplete);
    }

    /// <summary>Nodes delete the parts of a record whose key they do not find, so no record may come before its key.
    /// </summary>
    [Fact]
    public async Task An_interrupted_restore_leaves_no_record_without_its_key_and_continues_with_the_expiry()
    {
        await using var source = await StoreInProcess.StartAsync(4);
        await using var target = await StoreInProcess.StartAsync(Shards);
        var with = new ObjectPut { ExpiresAfter = TimeSpan.FromDays(3) };
        Key[] keys = [.. Enumerable.Range(0, 8).Select(number => Key.FromText($"other-{number}")), Name];
        foreach (var key in keys)
        {
            await source.PutObjectAsync(key, new MemoryStream(_bytes, 0, 2 * KvStoreObjects.PartBytes), with);
        }

        await _folder.BackUpAsync(source, "b");
        var records = 0;
        target.Instead = request =>
        {
            var rows = (request as Restore)?.Rows ?? [];
            records += rows.Count(row => keys.Any(key => row.Value.Span.EndsWith(key.Span)));
            return rows.Any(row => row.Key == Name) ? new Rejected(RejectReason.Malformed, "no more") : null;
        };

        await Assert.ThrowsAsync<BackupException>(() => _folder.RestoreAsync(target, "b"));
        Assert.Equal(0, records);
        target.Instead = _ => null;
        var restored = await _folder.RestoreAsync(target, "b");

        Assert.Equal((keys.Length * 4L, 0, 0), (restored.Rows, restored.Skipped, restored.Different.Length));
        Assert.Equal(with.ExpiresAfter, Assert.IsType<Found>(await target.AskAsync(new Get(Name))).ExpiresIn);
        await using var content = (await target.OpenObjectAsync(Name))!;
        await content.ReadExactlyAsync(new byte[2 * KvStoreObjects.PartBytes]);
    }

    [Fact]
    public async Task A_restore_over_deleted_values_keeps_the_cleaner_away_until_it_is_done()
    {
        await using var store = await StoreInProcess.StartAsync(2);
        await store.PutObjectAsync(Name, new MemoryStream(_bytes));
        await _folder.BackUpAsync(store, "b");
        await store.AskAsync(new Delete(Name));
        var asked = new List<string>();
        store.Instead = request =>
        {
            asked.Add(request.GetType().Name);
            return null;
        };

        var restored = await _folder.RestoreAsync(store, "b", overwrite: true);

        Assert.Empty(restored.Different);
        Assert.Equal((nameof(AcquireLock), nameof(ReleaseLock)), (asked[0], asked[^1]));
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
