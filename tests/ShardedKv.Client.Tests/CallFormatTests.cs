using System.Buffers;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Calls;

namespace ShardedKv.Client.Tests;

public sealed class CallFormatTests
{
    private static readonly Key Name = Key.FromText("name");

    private static readonly BatchedCall[] Calls =
    [
        new(new Get(Name), null, null, null),
        new(new Get(Name) { Tier = ReadTier.Lease }, null, null, TimeSpan.FromSeconds(3)),
        new(new Get(Name) { Tier = ReadTier.Eventual }, null, null, null),
        new(new Put(Name, "dave"u8.ToArray()) { ExpiresAfter = TimeSpan.FromHours(1) }, "order 17", "a;2;1", null),
        new(new Delete(Name), "order 18", null, null),
    ];

    private static readonly byte[] Body = [.. Calls.SelectMany(call => call.Encode())];

    /// <summary>Clients and nodes of different versions depend on these bytes.</summary>
    [Fact]
    public void The_format_is_fixed()
    {
        var written = new ArrayBufferWriter<byte>();
        new CallAnswer(1, 200, "v"u8.ToArray()) { Revision = 9, SessionToken = "t", ExpiresInMilliseconds = 5 }.Write(written);

        Assert.Equal("0A08080112046E616D65", Convert.ToHexString(Calls[0].Encode()));
        Assert.Equal("0000000F080110C8011A017620092A01743005", Convert.ToHexString(written.WrittenSpan));
        Assert.Equal(Calls, BatchedCall.ReadAll(Body));
    }

    [Fact]
    public void A_call_with_an_unknown_field_is_not_carried_out()
    {
        Assert.Null(Assert.Single(BatchedCall.ReadAll(Convert.FromHexString("0A0A080512046E616D654001"))).Request);
    }

    [Fact]
    public void Too_many_calls_and_none_are_refused()
    {
        byte[] many = [.. Enumerable.Repeat(Calls[0], BatchedCall.CallsMax + 1).SelectMany(call => call.Encode())];

        Assert.Throws<CoreFormatException>(() => BatchedCall.ReadAll(many));
        Assert.Throws<CoreFormatException>(() => BatchedCall.ReadAll(default));
    }

    [Fact]
    public void Damaged_bytes_give_calls_that_fit_or_a_format_error()
    {
        var random = new Random(42);
        for (var round = 0; round < 20_000; round++)
        {
            var bytes = Body[..random.Next(1, Body.Length + 1)];
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            var frame = new ReadOnlySequence<byte>([0, 0, 0, (byte)random.Next(bytes.Length + 2), .. bytes]);

            var (ofCalls, ofAnswer) = (Record.Exception(ReadCalls), Record.Exception(() => CallAnswer.TryRead(ref frame, out _)));

            Assert.True(ofCalls is null or CoreFormatException, $"round {round}: {ofCalls}");
            Assert.True(ofAnswer is null or CoreFormatException, $"round {round}: {ofAnswer}");

            void ReadCalls() =>
                Assert.All(
                    BatchedCall.ReadAll(bytes), call => Assert.True(call.Request is null || BatchedCall.Fits(call.Request)));
        }
    }
}
