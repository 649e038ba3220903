using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Fsm;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Serialization;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class SerializationTests : DoubleSpec
{
    private static readonly string Hocon = $$"""
        akka.actor {
          provider = remote
          serializers { by-type = "{{NameOf<ByType>()}}", by-name = "{{NameOf<ByName>()}}" }
          serialization-bindings { "{{NameOf<Typed>()}}" = by-type, "{{NameOf<Named>()}}" = by-name }
        }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.persistence.journal.sharded-kv {
          event-adapters.prices = "{{NameOf<PriceAdapter>()}}"
          event-adapter-bindings { "{{NameOf<Price>()}}" = prices, "{{NameOf<Cents>()}}" = prices }
        }
        """;

    [Fact]
    public async Task Events_keep_their_serializer_manifest_writer_and_actor_references()
    {
        var journal = new JournalDriver(Start(Hocon), "a");
        var (actor, address) = (new Probe(System).Ref, ((ExtendedActorSystem)System).Provider.DefaultAddress);
        Persistent[] written =
        [
            journal.Event(1, new Typed("one")),
            journal.Event(2, new Named("two", actor)),
            journal.Event(3, new PersistentFSM.StateChangeEvent("paid", TimeSpan.FromSeconds(3))),
        ];
        await journal.Write(written);

        var (events, _) = await journal.Replay();
        Assert.Equal([written[0].Payload, written[1].Payload], events.Take(2).Select(stored => stored.Payload));
        var change = Assert.IsType<PersistentFSM.StateChangeEvent>(events[2].Payload);
        Assert.Equal(("paid", TimeSpan.FromSeconds(3)), (change.StateIdentifier, change.Timeout));
        Assert.All(events, stored => Assert.Equal(written[0].WriterGuid, stored.WriterGuid));

        // Another process must find the actor, so its address has to be stored with it.
        var elsewhere = (await new JournalDriver(Start(Hocon), "a").Replay(2, 2)).Events[0].Payload;
        Assert.Equal(address, ((Named)elsewhere).Actor.Path.Address);
    }

    [Fact]
    public async Task An_event_adapter_tags_events_and_gets_its_manifest_back_in_recoveries_and_queries()
    {
        var journal = new JournalDriver(Start(Hocon), "a");
        await journal.Write(journal.Event(1, new Price(2)));

        object[] adapted = [new Price(2), "manifest v2"];
        Assert.Equal(adapted, (await journal.Replay()).Events.Select(stored => stored.Payload));
        Assert.Equal(adapted, (await AllOf(Queries.CurrentEventsByTag("prices", Offset.NoOffset()))).Select(envelope => envelope.Event));
        Assert.Equal(adapted, (await AllOf(Queries.CurrentEventsByPersistenceId("a", 1, 1))).Select(envelope => envelope.Event));
    }

    [Fact]
    public async Task Snapshots_keep_their_serializer_manifest_and_actor_references()
    {
        var actor = new Probe(Start(Hocon)).Ref;
        var deliveries = new AtLeastOnceDeliverySnapshot(13, [new UnconfirmedDelivery(5, actor.Path, "parcel")]);
        object[] states = [new Typed("one"), new Named("two", actor), deliveries, new AtLeastOnceDeliverySnapshot(13, []), new string('x', 10_000)];
        foreach (var state in states)
        {
            Assert.Equal(state, await SavedAndLoadedAsync(state));
        }

        var machine = Assert.IsType<PersistentFSM.PersistentFSMSnapshot<string>>(
            await SavedAndLoadedAsync(new PersistentFSM.PersistentFSMSnapshot<string>("paid", "data", TimeSpan.FromDays(4))));
        Assert.Equal(("paid", "data", TimeSpan.FromDays(4)), (machine.StateIdentifier, machine.Data, machine.Timeout));
    }

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";

    private async Task<object> SavedAndLoadedAsync(object state)
    {
        await Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new("a", 1, DateTime.UtcNow), state), Patience);
        var load = new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue);
        return (await Snapshots.Ask<LoadSnapshotResult>(load, Patience)).Snapshot.Snapshot;
    }

    public sealed record Typed(string Text);

    public sealed record Named(string Text, IActorRef Actor);

    public sealed record Price(int Euros);

    public sealed record Cents(int Amount);

    public sealed class ByType(ExtendedActorSystem actors) : Serializer(actors)
    {
        public override int Identifier => 7001;

        public override bool IncludeManifest => true;

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes(((Typed)obj).Text);

        public override object FromBinary(byte[] bytes, Type type) => Activator.CreateInstance(type, Encoding.UTF8.GetString(bytes))!;
    }

    public sealed class ByName(ExtendedActorSystem actors) : SerializerWithStringManifest(actors)
    {
        public override int Identifier => 7002;

        public override string Manifest(object o) => ((Named)o).Text;

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes(Serialization.SerializedActorPath(((Named)obj).Actor));

        public override object FromBinary(byte[] bytes, string manifest) =>
            new Named(manifest, system.Provider.ResolveActorRef(Encoding.UTF8.GetString(bytes)));
    }

    public sealed class PriceAdapter : IEventAdapter
    {
        public string Manifest(object evt) => "v2";

        public object ToJournal(object evt) => new Tagged(new Cents(((Price)evt).Euros * 100), ["prices"]);

        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Create(new Price(((Cents)evt).Amount / 100), $"manifest {manifest}");
    }
}
