using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using ShardedKv.Node.Data;

namespace ShardedKv.Node.Tests.Data;

public sealed class ExportFileTests
{
    private const string Header = """{"collection":{"format":1,"name":"c","indexes":[]}}""" + "\n";
    private const string Value = """{"value":{"id":"ü","payload":"1"}}""";
    private const string End = """{"end":true}""";

    [Theory]
    [InlineData("utf-8", "\n", false), InlineData("utf-8", "\r\n", true), InlineData("utf-16", "\r\n", true)]
    [InlineData("utf-16BE", "\n\n ", true)]
    public async Task A_file_is_read_however_an_editor_has_saved_it(string encoding, string lineEnd, bool hasMark)
    {
        var text = (hasMark ? "\uFEFF" : "") + string.Join(lineEnd, Header, Value, End);

        var lines = await ReadAsync(Encoding.GetEncoding(encoding).GetBytes(text));

        Assert.Equal(["c", "ü"], lines.Select(line => line.Collection?.Name ?? line.Value!.Id));
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("""{"key":"a","value":"b"}""", "'skv import'")]
    [InlineData("key,value", "'skv import'")]
    [InlineData("\uFEFF\"id\";\"value\";\"id64\";\"value64\"\r\n1;2;;", "listing of a collection's values")]
    [InlineData("[\n  " + Header + "," + End + "]", "as one JSON list")]
    [InlineData(Header + Value, "cut off")]
    [InlineData(Header + """{"value":{"id":"a","pay""", "Line 2")]
    [InlineData(Header + """{"value":{"id":"a","paylaod":"1"}}""" + End, "`value.paylaod`")]
    [InlineData(Header + """{"value":{"id":"a","payload64":"*"}}""" + End, "base64url")]
    [InlineData(Header + """{"value":{"id":"a","payload":{}}}""" + End, "`value.payload`")]
    [InlineData(Header + End + Header + End, "goes on after its end")]
    [InlineData("""{"collection":{"format":2,"name":"c","indexes":[]}}""", "exports of format 2")]
    public async Task A_file_that_is_no_whole_export_is_refused_with_the_cause(string text, string cause)
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => ReadAsync(Encoding.UTF8.GetBytes(text)));

        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(5_000)]
    public async Task A_file_in_Windows_1252_is_refused_with_its_encoding(int linesBefore)
    {
        var before = string.Concat(Enumerable.Repeat(Value.Replace('ü', 'u') + "\n", linesBefore));

        var refusal = await Assert.ThrowsAsync<ArgumentException>(
            () => ReadAsync(Encoding.Latin1.GetBytes(Header + before + Value + End)));

        Assert.Contains($"line {linesBefore + 2} is not UTF-8. Save it as UTF-8", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task<List<ExportLine>> ReadAsync(byte[] bytes) =>
        await ExportFile.ReadAsync(PipeReader.Create(new ReadOnlySequence<byte>(bytes)), _ => default).ToListAsync();
}
