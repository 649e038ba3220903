using ShardedKv.Node.Data;

namespace ShardedKv.Node.Tests.Data;

public sealed class PayloadTextTests
{
    [Fact]
    public void Protobuf_is_shown_by_field_number()
    {
        byte[] message =
            [0x0A, 4, .. "book"u8, 0x10, 0x96, 0x01, 0x1A, 4, 0x08, 7, 0x12, 0, 0x22, 2, 0xFF, 0xFE, 0x2D, 0, 0, 0xC0,
                0x3F];

        Assert.Equal(
            "1: \"book\"\n2: 150\n3 {\n  1: 7\n  2: \"\"\n}\n4: bytes fffe\n5: 1069547520 or 1.5",
            PayloadText.ProtobufOf(message, 1_000));
    }

    [Theory, InlineData("hi"), InlineData("{\"a\":1}"), InlineData(""), InlineData("\nline")]
    public void Text_is_not_taken_for_protobuf(string text) =>
        Assert.Null(PayloadText.ProtobufOf(System.Text.Encoding.UTF8.GetBytes(text), 1_000));

    [Fact]
    public void Any_bytes_give_a_bounded_text_or_none()
    {
        var random = new Random(87);
        var nested = Enumerable.Range(0, 60)
            .Aggregate((byte[])[0x08, 1], (inner, _) => [0x0A, (byte)inner.Length, .. inner]);
        var inputs = Enumerable.Range(0, 20_000)
            .Select(_ => random.GetItems<byte>([0, 1, 2, 8, 9, 0x0A, 0x0D, 0x12, 0x80, 0xFF], random.Next(1, 12)));

        var texts = inputs.Append(nested).Select(bytes => PayloadText.ProtobufOf(bytes, 20)).OfType<string>().ToList();

        Assert.InRange(texts.Count, 100, 20_000);
        Assert.All(texts, text => Assert.InRange(text.Length, 1, 21));
    }
}
