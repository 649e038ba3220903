using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Tests.Replicas;
using ShardedKv.Core.Keys;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Tests.Exports;

/// <summary>Exports leave half of the disk's reserve free.</summary>
public sealed class ExportRoomTests : IDisposable
{
    private const long Mebibyte = 1 << 20;
    private const long Reserve = 256 * Mebibyte;
    private const long Kept = Reserve / 2;

    private readonly GroupUnderTest _group = new();

    public void Dispose() => _group.Dispose();

    [Fact]
    public async Task A_large_shard_is_refused_before_it_begins_unless_it_fits_above_half_of_the_reserve()
    {
        await FillAsync(keys: 64, valueBytes: 500_000);

        var refused = Assert.Throws<StoreException>(() => Open(new DiskBudget("n1", Reserve, _ => Kept + Mebibyte), 0));

        Assert.Equal(StoreFailure.DiskFull, refused.Failure);
        Assert.Matches(@"^Node n1 needs about 1[34]\d MiB of free disk space to export shard 0 ", refused.Message);
        Assert.Equal(64, await CountRowsAsync(new DiskBudget("n1", Reserve, _ => Kept + (16 * Mebibyte))));
        Assert.Equal(64, await CountRowsAsync(new DiskBudget("n1", 0, _ => 0)));
    }

    [Fact]
    public async Task Small_shards_need_no_room()
    {
        await FillAsync(keys: 20, valueBytes: 1_000);

        Assert.Equal(20, await CountRowsAsync(new DiskBudget("n1", Reserve, _ => 0)));
    }

    [Fact]
    public async Task An_export_stops_when_something_else_takes_its_room()
    {
        await FillAsync(keys: 20, valueBytes: 1_000);
        var looks = 0;

        using var export = Open(new DiskBudget("n1", Reserve, _ => ++looks <= 2 ? Reserve : Kept), 0);

        var stopped = await Assert.ThrowsAsync<StoreException>(() => ExportedRows.ReadAsync(export, 4096));
        Assert.IsType<DiskFullException>(stopped.InnerException);
    }

    [Fact]
    public void Two_files_do_not_count_on_the_same_room()
    {
        var room = new DiskBudget("n1", Reserve, _ => Kept + 100);
        using (room.Claim("store.db", 60, "export shard 0"))
        {
            Assert.Throws<StoreException>(() => room.Claim("store.db", 41, "export shard 1"));
        }

        using var all = room.Claim("store.db", 100, "export shard 1");
        Assert.Throws<StoreException>(() => all.Take(101));
    }

    private OpenExport Open(DiskBudget room, int shard) =>
        _group.Store.OpenExport(new ShardId(shard), new(Guid.NewGuid()), room)!;

    private async Task<int> CountRowsAsync(DiskBudget room)
    {
        var rows = 0;
        for (var shard = 0; shard < 4; shard++)
        {
            using var export = Open(room, shard);
            rows += ExportedRows.Of(await ExportedRows.ReadAsync(export, 64 * 1024)).Count;
        }

        return rows;
    }

    private async Task FillAsync(int keys, int valueBytes)
    {
        for (var i = 1; i <= keys; i++)
        {
            _group.Put(1, i, $"key{i}", new string('v', valueBytes));
        }

        using var held = _group.Store.Hold();
        await held.Generation.Store.FlushAsync();
    }
}
