using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>The journals that earlier versions stored open whole.</summary>
/// <remarks>Each file in Fixtures is the data directory of a node, and is named after the commit that wrote it. To add
/// one, run this class in a clone of that commit, with SKV_JOURNAL_FIXTURE set to the file's path.</remarks>
public sealed class StoredFormatTests : NodeSpec
{
    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Fixtures");
    private static readonly DateTime Noon = new(2020, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    /// <summary>Too large for a row.</summary>
    private static readonly byte[] Large = [.. Enumerable.Range(0, 1_500_000).Select(place => (byte)(place % 251))];

    public static TheoryData<string> Files => new(Directory.GetFiles(Fixtures).Select(file => Path.GetFileName(file)));

    private IActorRef Snapshots => Akka.Persistence.Persistence.Instance.Apply(System).SnapshotStoreFor(null);

    [Theory, MemberData(nameof(Files))]
    public async Task The_journal_of_an_earlier_version_opens_whole_and_takes_more_events(string file)
    {
        await StoredFolder.UnpackAsync(Path.Combine(Fixtures, file), Folder);
        await CheckAsync();
    }

    [Fact]
    public async Task The_journal_of_this_version_opens_in_the_same_way()
    {
        var (order, large) = (new JournalDriver(System, "order"), new JournalDriver(System, "schön{1}"));
        await order.WriteTogether(Tagged(order, 1, "red"), Tagged(order, 2, "red", "blue"), Tagged(order, 3));
        await large.Write(large.Event(1, Large));
        await order.Write(Tagged(order, 4, "red"));
        await order.Delete(1);
        await SaveAsync("order", 3, "state");
        await SaveAsync("only-snapshot", 7, Large);
        await AllOf(Queries.CurrentPersistenceIds());
        await System.Terminate();
        await StoredFolder.PackIfAskedAsync("SKV_JOURNAL_FIXTURE", Folder);
        await Reopen();
        await CheckAsync();
    }

    private async Task CheckAsync()
    {
        var order = new JournalDriver(System, "order");
        await order.ExpectEvents([2, 3, 4], highest: 4);
        Assert.Equal(Large, Assert.Single((await new JournalDriver(System, "schön{1}").Replay()).Events).Payload);
        var (small, large) = (await LoadAsync("order"), await LoadAsync("only-snapshot"));
        Assert.Equal((new SnapshotMetadata("order", 3, Noon), "state"), (small.Metadata, (string)small.Snapshot));
        Assert.Equal(Large, large.Snapshot);

        await order.Write(Tagged(order, 5, "red"));

        Assert.Equal(["order", "schön{1}", "only-snapshot"], await AllOf(Queries.CurrentPersistenceIds()));
        Assert.Equal(
            ["2 order 2", "3 order 3", "4 schön{1} 1", "5 order 4", "6 order 5"],
            await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()).Select(TextOf)));
        Assert.Equal(
            ["5 order 4", "6 order 5"], await AllOf(Queries.CurrentEventsByTag("red", Offset.Sequence(2)).Select(TextOf)));
    }

    private static string TextOf(EventEnvelope envelope) =>
        $"{((Sequence)envelope.Offset).Value} {envelope.PersistenceId} {envelope.SequenceNr}";

    private Task<SaveSnapshotSuccess> SaveAsync(string id, long number, object state) =>
        Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new SnapshotMetadata(id, number, Noon), state), Patience);

    private async Task<SelectedSnapshot> LoadAsync(string id) => (await Snapshots.Ask<LoadSnapshotResult>(
        new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue), Patience)).Snapshot;
}
