using System.Threading.Channels;
using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Tests.Peers;

/// <summary>The link from n1 to n2 goes through n3. The test plays n2 and n3, and sets the clock.</summary>
public sealed class WrongMtuTests
{
    private const int JumboFrameBytes = 9_000;

    private static readonly NodeName Peer = new("n2");

    private long _now;

    [Theory]
    [InlineData(JumboFrameBytes, "n3"), InlineData(int.MaxValue, null)]
    public async Task A_direct_link_is_used_again_only_if_it_carries_large_packets(int bytesMax, string? via)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        var system = ActorSystem.Create("mtu", "akka.loglevel = OFF");
        try
        {
            var sent = Channel.CreateUnbounded<object>();
            var others = system.ActorOf(Props.Create(() => new Listener(sent.Writer)));
            var network = new SharedLinkMap(new NodeName("n1"));
            var options = new PeerLinkOptions(
                IdentityOf(new NodeName("n1")), Peer, "akka://mtu/user/nobody", 11, ActorRefs.Nobody,
                new PeerSettings(), () => Volatile.Read(ref _now))
            {
                Links = new MemoryLinks(new LinkNetwork(), "n1:1"),
                Network = network,
                LinkTo = _ => others,
            };
            var link = system.ActorOf(Props.Create(() => new PeerLink(options)));
            var hello = new PeerWire.Hello(IdentityOf(Peer), 21, 11) { Relays = true };
            link.Tell(hello, others);
            Relayed(new LinkItem { Kind = LinkItemKind.Chosen });
            await SettleAsync();

            for (var second = 1; second <= 5; second++)
            {
                Volatile.Write(ref _now, second * 1_000);
                link.Tell(hello, others);
                await SettleAsync();
            }

            Assert.Equal(via, network.Now.Own[Peer].Via?.Value);

            void Relayed(LinkItem item)
            {
                item.Path.AddRange(["n2", "n3", "n1"]);
                item.Hello = HelloCodec.Write(hello);
                link.Tell(new LinkItemArrived(item));
            }

            // Answers the probes that have got through, and returns when the link has taken the echoes.
            async Task SettleAsync()
            {
                foreach (var message in await SentAsync())
                {
                    if (message is RelayHop { Item: { Kind: LinkItemKind.Probe } relayed })
                    {
                        Relayed(new LinkItem { Kind = LinkItemKind.Echo, Stamp = relayed.Stamp });
                    }
                    else if (message is PeerWire.Fragment { Bytes: var bytes } && bytes.Length <= bytesMax)
                    {
                        var stamp = Batch.Parser.ParseFrom(bytes.Span).Links.Single().Stamp;
                        link.Tell(new LinkItemArrived(new LinkItem { Kind = LinkItemKind.Echo, Stamp = stamp }));
                    }
                }

                await link.Ask<ActorIdentity>(new Identify(0), patience.Token);
            }

            async Task<List<object>> SentAsync()
            {
                await link.Ask<ActorIdentity>(new Identify(0), patience.Token);
                await others.Ask<ActorIdentity>(new Identify(0), patience.Token);
                List<object> messages = [];
                while (sent.Reader.TryRead(out var message))
                {
                    messages.Add(message);
                }

                return messages;
            }
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static PeerIdentity IdentityOf(NodeName node) =>
        new(node, new DirectoryId(new Guid(1, 0, 0, new byte[8])), null, $"{node}:1", "");

    private sealed class Listener(ChannelWriter<object> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.TryWrite(message);
    }
}
