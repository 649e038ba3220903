using System.Collections.Concurrent;
using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Tests.Peers;

/// <summary>The link from n1 to n2 changes its way to n3. The test plays n2 and n3, and sets the clock.</summary>
public sealed class LeaseMessageTests
{
    private static readonly NodeName Peer = new("n2");

    private long _now;

    [Theory]
    [InlineData(1_999, true), InlineData(2_000, false)]
    public async Task The_newest_renewal_and_answer_are_sent_again_on_the_new_way(long age, bool areRepeated)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        var system = ActorSystem.Create("leases", "akka.loglevel = OFF");
        try
        {
            var sent = new ConcurrentQueue<object>();
            var others = system.ActorOf(Props.Create(() => new Listener(sent)));
            var options = new PeerLinkOptions(
                IdentityOf(new NodeName("n1")), Peer, "akka://leases/user/nobody", 11, ActorRefs.Nobody,
                new PeerSettings(), () => Volatile.Read(ref _now))
            {
                Links = new MemoryLinks(new LinkNetwork(), "n1:1"),
                Network = new SharedLinkMap(new NodeName("n1")),
                LinkTo = _ => others,
            };
            var link = system.ActorOf(Props.Create(() => new PeerLink(options)));
            var hello = new PeerWire.Hello(IdentityOf(Peer), 21, 11) { Relays = true };
            link.Tell(hello, others);
            link.Tell(new PeerMessage(Peer, PeerMessageKind.Renewal, new byte[] { 1 }));
            link.Tell(new PeerMessage(Peer, PeerMessageKind.Renewal, new byte[] { 2 }));
            link.Tell(new PeerMessage(Peer, PeerMessageKind.RenewalAnswer, new byte[] { 3 }));
            await SettleAsync();

            Volatile.Write(ref _now, age);
            var chosen = new LinkItem { Kind = LinkItemKind.Chosen, Hello = HelloCodec.Write(hello) };
            chosen.Path.AddRange(["n2", "n3", "n1"]);
            link.Tell(new LinkItemArrived(chosen));
            await SettleAsync();

            var relayed = sent.OfType<RelayHop>().Where(hop => hop.Item.Kind == LinkItemKind.Traffic)
                .SelectMany(hop => Batch.Parser.ParseFrom(hop.Item.Batch).Node).Select(message => (int)message.Body[0]);
            Assert.Equal(areRepeated ? [2, 3] : [], relayed.Order());

            // The link sends in a turn of its own, which may follow the first question.
            async Task SettleAsync()
            {
                foreach (var actor in new[] { link, link, others })
                {
                    await actor.Ask<ActorIdentity>(new Identify(0), patience.Token);
                }
            }
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static PeerIdentity IdentityOf(NodeName node) =>
        new(node, new DirectoryId(new Guid(1, 0, 0, new byte[8])), null, $"{node}:1", "");

    private sealed class Listener(ConcurrentQueue<object> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.Enqueue(message);
    }
}
