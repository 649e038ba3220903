using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class SnapshotTests : NodeSpec
{
    private static readonly DateTime Noon = new DateTime(2020, 1, 1, 12, 0, 0, DateTimeKind.Utc).AddTicks(7);

    private IActorRef Snapshots => Akka.Persistence.Persistence.Instance.Apply(System).SnapshotStoreFor(null);

    [Fact]
    public async Task Snapshots_are_selected_and_deleted_by_number_and_exact_time()
    {
        await Task.WhenAll(Enumerable.Range(1, 3).Select(number => SaveAsync(number, $"s-{number}")));
        Assert.Equal(MetadataOf(3), (await LoadAsync(SnapshotSelectionCriteria.Latest))!.Metadata);
        Assert.Equal("s-2", (await LoadAsync(new(long.MaxValue, Noon.AddTicks(2))))!.Snapshot);
        Assert.Null(await LoadAsync(new(0)));

        await Snapshots.Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata("a", 3, Noon)), Patience);
        Assert.Equal("s-3", (await LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot);
        await Snapshots.Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata("a", 3, DateTime.MinValue)), Patience);
        await Snapshots.Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots("a", new(2, Noon.AddTicks(1))), Patience);

        Assert.Equal("s-2", (await LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot);
        Assert.Null(await LoadAsync(new(1)));
        Assert.Equal(["a"], await AllOf(Queries.CurrentPersistenceIds()));
    }

    [Fact]
    public async Task The_last_of_several_saves_wins_however_large_they_are()
    {
        var large = new byte[3 << 20];
        new Random(1).NextBytes(large);

        await Task.WhenAll(SaveAsync(1, new byte[1 << 20]), SaveAsync(1, "small"), SaveAsync(1, large));

        Assert.Equal(large, Assert.IsType<byte[]>((await LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot));
    }

    [Fact]
    public async Task The_last_of_four_saves_in_flight_wins_every_time()
    {
        for (var round = 0; round < 200; round++)
        {
            await Task.WhenAll(Enumerable.Range(1, 4).Select(save => SaveAsync(1, $"{round}-{save}")));
            Assert.Equal($"{round}-4", (await LoadAsync(SnapshotSelectionCriteria.Latest))!.Snapshot);
        }
    }

    [Fact]
    public async Task Events_can_follow_a_snapshot_that_is_ahead_of_the_journal()
    {
        await SaveAsync(10, "ahead");
        var journal = new JournalDriver(System, "a");

        await journal.Write(journal.Event(11));

        await journal.ExpectEvents([11], highest: 11);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_snapshot_of_300_MiB_is_loaded_after_a_restart()
    {
        var large = new byte[300 << 20];
        new Random(1).NextBytes(large);
        await Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(MetadataOf(1), large), Patience * 5);

        await Reopen();

        var load = new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue);
        var loaded = await Snapshots.Ask<LoadSnapshotResult>(load, Patience * 5);
        Assert.True(large.AsSpan().SequenceEqual((byte[])loaded.Snapshot.Snapshot));
    }

    private static SnapshotMetadata MetadataOf(long number) => new("a", number, Noon.AddTicks(number));

    private Task<SaveSnapshotSuccess> SaveAsync(long number, object state) =>
        Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(MetadataOf(number), state), Patience);

    private async Task<SelectedSnapshot?> LoadAsync(SnapshotSelectionCriteria criteria) =>
        (await Snapshots.Ask<LoadSnapshotResult>(new LoadSnapshot("a", criteria, long.MaxValue), Patience)).Snapshot;
}
