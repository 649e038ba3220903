using System.Text;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Requests;

public sealed class StrictTextTests
{
    private const string Text = "Büro 😀\r\nключ \uFDEF \uFFFF\n";

    [Theory, InlineData("utf-8"), InlineData("utf-16"), InlineData("utf-16BE"), InlineData("utf-32")]
    public void A_byte_order_mark_names_the_encoding(string name) =>
        Assert.Equal(Text, StrictText.Decode(Encoding.GetEncoding(name).GetBytes($"\uFEFF{Text}")));

    [Theory, InlineData(""), InlineData("\uFEFF")]
    public void Invalid_bytes_are_named_by_their_line_wherever_a_buffer_ends(string start)
    {
        for (var lines = 0; lines < 4200; lines += lines is > 1000 and < 1030 or > 4080 ? 1 : 50)
        {
            byte[] bytes = [.. Encoding.UTF8.GetBytes(start + new string('\n', lines)), 0xE4, (byte)'\n'];

            Assert.Equal($"line {lines + 1} is not UTF-8", FailureOf(bytes));
        }
    }

    [Fact]
    public void A_character_that_is_cut_off_is_invalid() =>
        Assert.Equal("line 2 is not UTF-8", FailureOf("a\nä"u8[..^1].ToArray()));

    [Fact]
    public void Half_of_a_surrogate_pair_is_invalid() =>
        Assert.Equal("line 1 is not UTF-16", FailureOf([0xFF, 0xFE, (byte)'a', 0, 0x3D, 0xD8, (byte)'b', 0]));

    [Theory, InlineData("utf-16"), InlineData("utf-16BE")]
    public void Utf16_without_a_mark_is_named_as_the_cause(string name) => Assert.Contains(
        "without a byte order mark", FailureOf(Encoding.GetEncoding(name).GetBytes("key")), StringComparison.Ordinal);

    [Fact]
    public async Task A_parser_of_bytes_gets_characters_that_span_its_buffers()
    {
        var text = "a" + string.Concat(Enumerable.Repeat("😀", 50_000));
        using var reader = new StrictText(new MemoryStream(Encoding.Unicode.GetBytes($"\uFEFF{text}")));
        using var bytes = new Utf8Stream(reader);
        using var copy = new MemoryStream();

        await bytes.CopyToAsync(copy, bufferSize: 1001);

        Assert.Equal(Encoding.UTF8.GetBytes(text), copy.ToArray());
    }

    private static string FailureOf(byte[] bytes) =>
        Assert.Throws<DecoderFallbackException>(() => StrictText.Decode(bytes)).Message;
}
