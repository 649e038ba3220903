using Akka.Actor;
using Akka.Delivery;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Delivery;
using Akka.Util;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class DeliveryTests : DoubleSpec
{
    /// <summary>The serializer for the durable queue's events comes with Akka.Cluster.</summary>
    private const string WithCluster = """
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """;

    [Fact]
    public async Task AtLeastOnceDelivery_sends_only_the_unconfirmed_message_again_from_another_system()
    {
        var first = new Probe(Start());
        var courier = System.ActorOf(Props.Create(() => new Courier(first.Ref.Path)));
        courier.Tell("book");
        courier.Tell("pen");
        await first.Expect((1L, "book"), (2L, "pen"));
        Assert.Equal(1, await courier.Ask<int>(1L, Patience));
        await System.Terminate();

        var second = new Probe(Start());
        courier = System.ActorOf(Props.Create(() => new Courier(second.Ref.Path)));

        await second.Expect((2L, "pen"));
        Assert.Equal(0, await courier.Ask<int>(2L, Patience));
    }

    [Fact]
    public async Task The_durable_queue_of_Akka_Delivery_sends_an_unconfirmed_message_again_from_another_system()
    {
        var (producer, consumer) = Connect(Start(WithCluster));
        (await producer.Expect<ProducerController.RequestNext<string>>()).SendNextTo.Tell("book");
        Assert.Equal("book", (await consumer.Expect<ConsumerController.Delivery<string>>()).Message);
        await System.Terminate();

        (producer, consumer) = Connect(Start(WithCluster));

        var again = await consumer.Expect<ConsumerController.Delivery<string>>();
        Assert.Equal(("book", 1L), (again.Message, again.SeqNr));
        Assert.Equal(2, (await producer.Expect<ProducerController.RequestNext<string>>()).CurrentSeqNr);
    }

    [Fact]
    public async Task Without_that_serializer_the_durable_queue_does_not_take_a_message_and_logs_what_to_set()
    {
        var log = new Probe(Start("akka.loglevel = WARNING"));
        System.EventStream.Subscribe(log.Ref, typeof(Error));
        var (producer, _) = Connect(System);

        (await producer.Expect<ProducerController.RequestNext<string>>()).SendNextTo.Tell("book");

        var logged = (await log.Expect<Error>()).ToString();
        Assert.Contains("Set akka.actor.provider = cluster", logged, StringComparison.Ordinal);
        Assert.Empty((await new JournalDriver(System, "queue").Replay()).Events);
    }

    private static (Probe Producer, Probe Consumer) Connect(ActorSystem system)
    {
        var (producer, consumer) = (new Probe(system), new Probe(system));
        var queue = EventSourcedProducerQueue.Create<string>("queue", system);
        var sending = system.ActorOf(ProducerController.Create<string>(system, "producer", queue));
        var receiving = system.ActorOf(ConsumerController.Create<string>(system, Option<IActorRef>.Create(sending)));
        sending.Tell(new ProducerController.Start<string>(producer.Ref));
        receiving.Tell(new ConsumerController.Start<string>(consumer.Ref));
        return (producer, consumer);
    }

    private sealed class Courier : AtLeastOnceDeliveryReceiveActor
    {
        public Courier(ActorPath to)
            : base(defaults => defaults.WithRedeliverInterval(TimeSpan.FromHours(1)))
        {
            Recover<string>(Send);
            Recover<long>(id => ConfirmDelivery(id));
            Command<string>(parcel => Persist(parcel, Send));
            Command<long>(id => Persist(id, _ =>
            {
                ConfirmDelivery(id);
                Sender.Tell(UnconfirmedCount);
            }));

            void Send(string parcel) => Deliver(to, id => (id, parcel));
        }

        public override string PersistenceId => "courier";
    }
}
