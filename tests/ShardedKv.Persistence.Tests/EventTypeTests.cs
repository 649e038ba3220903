using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>Events, snapshots and reminders under stable names.</summary>
public sealed class EventTypeTests : DoubleSpec
{
    private const string Remote = """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """;

    [Fact]
    public async Task A_renamed_class_reads_its_events_snapshots_and_reminders()
    {
        var journal = new JournalDriver(Start(types: new KvEventTypes().Add<Before>("ordered")), "a");
        await journal.Write(journal.Event(1, new Before([new("book")])));
        await Snapshots.Ask<SaveSnapshotSuccess>(
            new SaveSnapshot(new("a", 1, default), new Before([new("pen")])), Patience);
        await new KvReminders(System, "q").SetAsync("r", new Before([new("lamp")]), KvSchedule.After(Patience));

        journal = new JournalDriver(Start(types: new KvEventTypes().Add<After>("ordered")), "a");

        var load = new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue);
        object?[] read =
        [
            (await journal.Replay()).Events.Single().Payload,
            (await AllOf(Queries.CurrentAllEvents(Offset.NoOffset()))).Single().Event,
            (await Snapshots.Ask<LoadSnapshotResult>(load, Patience)).Snapshot.Snapshot,
            (await new KvReminders(System, "q").FindAsync("r"))!.Message,
        ];
        Assert.Equal(["book", "book", "pen", "lamp"], read.Select(ProductOf));
    }

    [Fact]
    public async Task Events_of_the_default_serializer_stay_readable_also_after_their_classes_are_renamed()
    {
        var journal = new JournalDriver(Start(), "a");
        var looksLikeAType = $$"""{"$type":"{{typeof(OldLine).FullName}}, A"}""";
        await journal.Write(
            journal.Event(1, new Before(new[] { new OldLine("array") })),
            journal.Event(2, new Before(new List<OldLine> { new(looksLikeAType) })));
        var types = new KvEventTypes().Add<After>("ordered")
            .AddFormerClass<After>(typeof(Before).FullName!.Replace('+', '.'))
            .AddFormerClass<NewLine>(typeof(OldLine).FullName!);

        journal = new JournalDriver(Start(types: types), "a");
        await journal.Write(journal.Event(3, new After([new("named")])));

        var (events, _) = await journal.Replay();
        Assert.Equal(["array", looksLikeAType, "named"], events.Select(one => ProductOf(one.Payload)));
    }

    [Fact]
    public async Task A_name_is_written_only_from_its_feature_level_on_and_not_while_it_is_only_for_reading()
    {
        var (store, types) = (new LevelStore(Store), new KvEventTypes().Add<OldLine>("line"));
        var journal = new JournalDriver(Start(store: store, types: types), "a");
        var reading = new JournalDriver(Start(types: new KvEventTypes().AddForReading<OldLine>("line")), "b");
        var lastRelease = Start();

        store.Level = FeatureLevels.EventNames - 1;
        await journal.Write(journal.Event(1, new OldLine("below")));
        await reading.Write(reading.Event(1, new OldLine("read only")));
        store.Level = FeatureLevels.EventNames;
        await journal.Write(journal.Event(2, new OldLine("named")));

        Assert.Single((await new JournalDriver(lastRelease, "a").Replay(1, 1)).Events);
        Assert.Single((await new JournalDriver(lastRelease, "b").Replay()).Events);
        var failure = await Assert.ThrowsAnyAsync<Exception>(
            () => AllOf(Queries.CurrentEventsByPersistenceId("a", 2, 2)));
        Assert.Contains("no type for the stored name 'line'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reference_to_an_actor_is_stored_with_its_address()
    {
        var types = new KvEventTypes().Add<Subscribed>("subscribed");
        var (journal, actor) = (new JournalDriver(Start(Remote, types: types), "a"), new Probe(System).Ref);
        var address = ((ExtendedActorSystem)System).Provider.DefaultAddress;
        await journal.Write(journal.Event(1, new Subscribed(actor, actor.Path, address)));

        var read = (Subscribed)(await new JournalDriver(Start(Remote, types: types), "a").Replay()).Events[0].Payload;

        Assert.Equal((address, actor.Path, address), (read.Actor.Path.Address, read.Path, read.Home));
    }

    [Fact]
    public async Task A_named_snapshot_can_hold_unconfirmed_deliveries()
    {
        var actor = new Probe(Start(types: new KvEventTypes().Add<Sending>("sending"))).Ref;
        var state = new Sending(1, new(13, [new(5, actor.Path, new OldLine("parcel"))]));

        await Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new("a", 1, default), state), Patience);

        var load = new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue);
        Assert.Equal(state, (await Snapshots.Ask<LoadSnapshotResult>(load, Patience)).Snapshot.Snapshot);
    }

    [Fact]
    public void Calls_add_up_and_a_name_or_a_type_cannot_be_taken_twice()
    {
        var akka = new AkkaConfigurationBuilder(new ServiceCollection(), "shop")
            .WithEventTypes(types => types.Add<Before>("before"))
            .WithEventTypes(types => types.Add<Before>("before").Add<After>("after"));

        Assert.Equal(["after", "before"], akka.Setups.OfType<KvEventTypes>().Single().TypesByName.Keys.Order());
        Assert.Throws<ArgumentException>(() => akka.WithEventTypes(types => types.Add<OldLine>("before")));
        Assert.Throws<ArgumentException>(() => akka.WithEventTypes(types => types.Add<Before>("other")));
        Assert.Throws<ArgumentException>(() => akka.WithEventTypes(types => types.Add<IDisposable>("any")));
        Assert.Throws<ArgumentException>(() => akka.WithEventTypes(types => types.AddFormerClass<After>("A.B, App")));
    }

    private static string ProductOf(object? stored) => Assert.IsType<After>(stored).Lines.Single().Product;

    public sealed record Before(IReadOnlyList<OldLine> Lines);

    public sealed record After(IReadOnlyList<NewLine> Lines);

    public sealed record OldLine(string Product);

    public sealed record NewLine(string Product);

    public sealed record Sending(int Count, AtLeastOnceDeliverySnapshot Deliveries);

    public sealed record Subscribed(IActorRef Actor, ActorPath Path, Address Home);
}
