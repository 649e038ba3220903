using System.Buffers;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Tests.Http;

/// <summary>Listings are written and read without the serializer, and must agree with their document type.</summary>
public sealed class ListingJsonTests
{
    private static readonly Key Binary = Key.Of(new byte[] { 0xff });

    private static readonly Scanned Page = new(
        [
            new(Key.FromText("a \"ü\"\n"), new Revision(4), "book"u8.ToArray()) { ExpiresIn = TimeSpan.FromSeconds(5) },
            new(Binary, new Revision(9), new byte[] { 0xfe, 0 }),
        ],
        2,
        Binary);

    [Theory, InlineData(ScanContent.Values), InlineData(ScanContent.Keys), InlineData(ScanContent.Count)]
    public void A_listing_is_what_the_serializer_would_write(ScanContent content)
    {
        var written = ScanJson.Write(new ArrayBufferWriter<byte>(), Page, content);

        var again = new ArrayBufferWriter<byte>();
        var type = ContractJson.Types.ListingDocument;
        ContractJson.Append(again, JsonSerializer.Deserialize(written.Span, type)!, type);
        Assert.Equal(Encoding.UTF8.GetString(again.WrittenSpan), Encoding.UTF8.GetString(written.Span));
    }

    [Fact]
    public void The_reader_loses_nothing_of_a_listing()
    {
        var written = ScanJson.Write(new ArrayBufferWriter<byte>(), Page, ScanContent.Values).ToArray();

        var read = ListingReader.Read(written.ToArray())!;

        Assert.Equal(written, ScanJson.Write(new ArrayBufferWriter<byte>(), read, ScanContent.Values).ToArray());
    }
}
