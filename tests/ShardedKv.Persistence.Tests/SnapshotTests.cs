using Akka.Actor;
using Akka.Persistence;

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

    private static SnapshotMetadata MetadataOf(long number) => new("a", number, Noon.AddTicks(number));

    private Task<SaveSnapshotSuccess> SaveAsync(long number, object state) =>
        Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(MetadataOf(number), state), Patience);

    private async Task<SelectedSnapshot?> LoadAsync(SnapshotSelectionCriteria criteria) =>
        (await Snapshots.Ask<LoadSnapshotResult>(new LoadSnapshot("a", criteria, long.MaxValue), Patience)).Snapshot;
}
