using System.Buffers;
using System.IO.Pipelines;
using Akka.Actor;
using Google.Protobuf;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Tests.Peers;

/// <summary>The link from the read-only node n1 to n2. The test plays n2.</summary>
public sealed class SlowLinkTests
{
    [Fact]
    public async Task A_read_only_node_confirms_the_bytes_of_a_frame_that_is_not_whole_yet()
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        var system = ActorSystem.Create("slow", "akka.loglevel = OFF");
        try
        {
            var options = new PeerLinkOptions(
                IdentityOf("n1") with { IsReadOnly = true }, new NodeName("n2"), "akka://slow/user/nobody", 11,
                ActorRefs.Nobody, new PeerSettings(), () => 1_000);
            var link = system.ActorOf(Props.Create(() => new PeerLink(options)));
            var (toNode, fromNode) = (new Pipe(), new Pipe());
            var end = new MemoryEnd(toNode.Reader, fromNode.Writer);
            using var pipe = new LinkPipe(end, "n2:1", end.End);
            using var connection = new PeerConnection(pipe, isOwn: false, options.Settings, options.Clock);
            connection.Begin(link, hello: null);
            LinkFrames.WriteOpening(toNode.Writer);
            var hello = HelloCodec.Write(new PeerWire.Hello(IdentityOf("n2"), 21, 11));
            LinkFrames.Write(toNode.Writer, LinkFrameKind.Hello, hello);
            await toNode.Writer.FlushAsync(patience.Token);
            var opening = await fromNode.Reader.ReadAtLeastAsync(LinkFrames.OpeningBytes, patience.Token);
            fromNode.Reader.AdvanceTo(opening.Buffer.GetPosition(LinkFrames.OpeningBytes));
            await NextAsync(fromNode.Reader, LinkFrameKind.Hello, patience.Token);

            var frame = new ArrayBufferWriter<byte>();
            var large = new NodeItem { Body = ByteString.CopyFrom(new byte[1024 * 1024]) };
            LinkFrames.Write(frame, LinkFrameKind.Batch, new Batch { Node = { large } });
            await toNode.Writer.WriteAsync(frame.WrittenMemory[..(16 * 1024)], patience.Token);

            var answer = Batch.Parser.ParseFrom(await NextAsync(fromNode.Reader, LinkFrameKind.Batch, patience.Token));
            Assert.Equal(LinkItemKind.Receipt, Assert.Single(answer.Links).Kind);
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static async Task<byte[]> NextAsync(PipeReader input, LinkFrameKind wanted, CancellationToken patience)
    {
        while (true)
        {
            var buffer = (await input.ReadAsync(patience)).Buffer;
            var isWhole = LinkFrames.TryRead(ref buffer, int.MaxValue, out var kind, out var body);
            var bytes = body.ToArray();
            input.AdvanceTo(buffer.Start, isWhole ? buffer.Start : buffer.End);
            if (isWhole && kind == wanted)
            {
                return bytes;
            }
        }
    }

    private static PeerIdentity IdentityOf(string node) =>
        new(new NodeName(node), new DirectoryId(new Guid(1, 0, 0, new byte[8])), null, $"{node}:1", "");
}
