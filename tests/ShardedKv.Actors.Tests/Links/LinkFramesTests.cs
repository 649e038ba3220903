using System.Buffers;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>The wire format of links, held to its bytes: nodes of other versions read them.</summary>
public sealed class LinkFramesTests
{
    private const int BodyMax = 1_000;
    private const string Opening = "534B564C01010000";
    private const string Frame = "08000000A5465828021206080722020102";

    private static readonly Batch OneMessage = new() { Requests = { new RequestItem { Group = 7, Body = Google.Protobuf.ByteString.CopyFrom(1, 2) } } };

    [Fact]
    public void The_bytes_of_version_1_stay_as_they_are()
    {
        var written = new ArrayBufferWriter<byte>();
        LinkFrames.WriteOpening(written);
        LinkFrames.Write(written, LinkFrameKind.Batch, OneMessage);

        Assert.Equal(Opening + Frame, Convert.ToHexString(written.WrittenSpan));
    }

    [Fact]
    public void Whatever_pieces_they_come_in_frames_are_read_whole()
    {
        var bytes = Convert.FromHexString(Opening + Frame + Frame);
        for (var cut = 0; cut <= bytes.Length; cut++)
        {
            var (first, second) = (new Piece(bytes.AsMemory(0, cut)), new Piece(bytes.AsMemory(cut)));
            first.Append(second);
            var part = new ReadOnlySequence<byte>(bytes, 0, cut);
            var whole = new ReadOnlySequence<byte>(first, 0, second, second.Memory.Length);

            Assert.Equal(cut < 8 ? 0 : (cut - 8) / (Frame.Length / 2), Read(part).Count);
            Assert.Equal([OneMessage, OneMessage], Read(whole));
        }
    }

    [Fact]
    public void Every_flipped_bit_is_found_or_waits_for_more_than_there_is()
    {
        for (var bit = 0; bit < Frame.Length * 4; bit++)
        {
            var bytes = Convert.FromHexString(Opening + Frame);
            bytes[8 + (bit / 8)] ^= (byte)(1 << (bit % 8));
            List<Batch> read = [];
            var broken = Record.Exception(() => read = Read(new ReadOnlySequence<byte>(bytes)));

            Assert.True(broken is PeerProtocolException || (broken is null && read.Count == 0), $"bit {bit}: {broken?.Message ?? "taken"}");
        }
    }

    [Theory]
    [InlineData("474554202F20485454502F312E31", "it does not speak the node link protocol")]
    [InlineData("16", "it does not speak the node link protocol")]
    [InlineData("534B564C02030000", "it supports link protocol versions 2 to 3, but this node supports 1 to 1")]
    public void What_is_no_node_of_these_versions_is_refused_by_its_first_bytes(string bytes, string reason) =>
        Assert.Equal(reason, Assert.Throws<PeerProtocolException>(() => Read(new ReadOnlySequence<byte>(Convert.FromHexString(bytes)))).Message);

    [Fact]
    public void A_frame_that_is_too_long_is_refused_before_its_body_comes() =>
        Assert.Matches("1001 bytes.* 1000", Assert.Throws<PeerProtocolException>(
            () => Read(new ReadOnlySequence<byte>(Convert.FromHexString(Opening + "E90300000000000002")))).Message);

    private static List<Batch> Read(ReadOnlySequence<byte> buffer)
    {
        var read = new List<Batch>();
        if (LinkFrames.TryReadOpening(ref buffer))
        {
            while (LinkFrames.TryRead(ref buffer, BodyMax, out var kind, out var body))
            {
                read.Add(kind == LinkFrameKind.Batch ? Batch.Parser.ParseFrom(body) : throw new InvalidOperationException($"a frame of kind {kind}"));
            }
        }

        return read;
    }

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public Piece(ReadOnlyMemory<byte> memory) => Memory = memory;

        public void Append(Piece next)
        {
            next.RunningIndex = RunningIndex + Memory.Length;
            Next = next;
        }
    }
}
