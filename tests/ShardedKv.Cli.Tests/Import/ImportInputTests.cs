using System.Text;
using ShardedKv.Cli.Import;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Tests.Import;

/// <summary>Files as people and other programs save them.</summary>
public sealed class ImportInputTests
{
    private const string Etcd = """
        {"header":{"cluster_id":14841639068965178418,"revision":3},"kvs":[
        {"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"MQ=="},
        {"key":"Yg==","create_revision":3,"mod_revision":3,"version":1,"value":"w6Q="}],"count":2}
        """;

    private readonly ImportNotes _notes = new();

    [Theory]
    [InlineData("key,value\na,1\nb,ä")]
    [InlineData("\uFEFFKey;VALUE\r\na;1\r\n\r\n;\r\nb;ä\r\n")]
    [InlineData("value\tkey\r1\ta\rä\tb\r")]
    [InlineData("\"key\"|\"value\"|\n\"a\"|\"1\"|\nb|ä|\n")]
    [InlineData("sep=:\nkey:value\na:1\nb:ä\n")]
    [InlineData("key, value\na, 1\nb, \"ä\"\n")]
    [InlineData("key,value,Key_64,value64\n,1,YQ==,\nb,,,w6Q\n")]
    [InlineData("{\"key\":\"a\",\"value\":1}\r\n\r\n{\"Key\":\"b\",\"Value\":\"\\u00e4\"}\r\n")]
    [InlineData("{\n  \"key\": \"a\",\n  \"value\": \"1\"\n}\n{\n  \"key\": \"b\",\n  \"value64\": \"w6Q=\"\n}\n")]
    [InlineData("// keys\n[{\"key\":\"a\",\"value\":1,\"expiresAfterMs\":null},{\"key64\":\"Yg\",\"value\":\"ä\"},]")]
    [InlineData("""[{"key":"a","flags":0,"value":"MQ=="},{"key":"b","value":"w6Q="}]""")]
    [InlineData("""{"key":"YQ==","mod_revision":2,"value":"MQ=="} {"key":"Yg==","mod_revision":3,"value":"w6Q="}""")]
    [InlineData("""{"count":2,"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg==","value":"w6Q="}]}""")]
    [InlineData(Etcd)]
    public void Every_form_gives_the_same_rows_in_every_encoding(string text)
    {
        var bare = text.TrimStart('\uFEFF');
        byte[][] files =
        [
            Encoding.UTF8.GetBytes(text), Encoding.Unicode.GetBytes("\uFEFF" + bare),
            Encoding.BigEndianUnicode.GetBytes("\uFEFF" + bare),
        ];

        Assert.All(files, file => Assert.Equal(["a=1", "b=ä"], Read(InputOf(file))));
        Assert.Empty(_notes.Warnings);
    }

    [Theory]
    [InlineData("key,value\na,\"x, \"\"y\"\"\r\nz\"\n", "a=x, \"y\"\r\nz")]
    [InlineData("key\tvalue\na\t{\"inch\":5}\n", "a={\"inch\":5}")]
    [InlineData("key,value\na, '=1 \n", "a= '=1 ")]
    [InlineData("key,value\na,\n", "a=")]
    [InlineData("key,value,ttl\na,1,1h30m\n", "a=1 for 01:30:00")]
    [InlineData(
        """{"key":7,"value":12345678901234567890.10,"expiresAfterMs":6e4}""",
        "7=12345678901234567890.10 for 00:01:00")]
    [InlineData("""{"key":"a","value":true}""", "a=true")]
    [InlineData("""{"key64":"Pz8_","value64":"Pz8/Pj4+"}""", "???=???>>>")]
    [InlineData("""[{"key":"folder/","flags":null,"value":null}]""", "folder/=")]
    public void A_value_is_read_exactly(string text, string row) => Assert.Equal([row], Read(InputOf(text)));

    [Theory]
    [InlineData("key,value\na,\"1\n2\"\n\nb,1,5\n", "Line 5 (key 'b') has 3 cells, but there are 2 columns.")]
    [InlineData("key,value\na,\"1\nb,2\n", "Line 2 (key 'a') has a quoted cell that is not closed")]
    [InlineData("key,value\na,\"1\"x\n", "Line 2 (key 'a') has a quoted cell that is not closed")]
    [InlineData("key,value\na;1\n", "Line 2 (key 'a;1') has no cell for the value.")]
    [InlineData("key,value\n,1\n", "Line 2 has a key of 0 bytes")]
    [InlineData("key,value,ttl\na,1,60\n", "Line 2 (key 'a') has the ttl '60'; it must be a time with a unit")]
    [InlineData("key;value;expiresAfterMs\na;1;60.000\n", "Line 2 (key 'a') has the expiresAfterMs '60.000'")]
    [InlineData("key,value,Value\n", "The column 'Value' is named twice.")]
    [InlineData("a,1\nb,2\n", "The input is not JSON, and has no CSV header")]
    [InlineData(
        "[\n{\"key\":\"a\",\"value\":1},\n{\"key\":\"\\u001b[2J\"}]",
        "Line 3 (key '\\u001b[2J') has no value.")]
    [InlineData("\n{\"key\":\"a\",\"value\":\"1", "Line 2 (key 'a') is not valid JSON")]
    [InlineData("[{\"key\":\"a\",\"value\":1}", "Line 1 is not valid JSON")]
    [InlineData("[[1]]", "Line 1 has '[' where an object")]
    [InlineData("""{"valeu":1,"key":"a"}""", "Line 1 (key 'a') has the unknown field 'valeu'.")]
    [InlineData("""{"key":"a","value":1,"value":2}""", "Line 1 (key 'a') has the field 'value' twice.")]
    [InlineData("""{"key":"a","value":{"b":[1]}}""", "Line 1 (key 'a') has an object or a list as its value.")]
    [InlineData("""{"key":"a","value":"\ud800"}""", "Line 1 (key 'a') has a value that is not valid Unicode.")]
    [InlineData("""{"key":"a","flags":0,"value":"a$"}""", "Line 1 (key 'a') has a value that is not base64: 'a$'.")]
    [InlineData(
        """{"key":"a","value":"MQ=="}{"key":"b","flags":0,"value":""}""",
        "Line 1 (key 'b') has the field flags")]
    [InlineData("""{"kvs":[{"key":"YQ==","version":1}]}""", "No key of this etcd dump has a value")]
    [InlineData("""{"key":"a","value64":"AA","largeBytes":9}""", "Line 1 (key 'a') has only the placeholder")]
    [InlineData(
        "key,value,offset,largeBytes\na,x,0,3\na,z,2,3\n",
        "Line 2 (key 'a') is not followed by the part at byte 1")]
    [InlineData("key,value,offset,largeBytes\na,x,0,3\n", "Line 2 (key 'a') is not followed by the part at byte 1")]
    [InlineData("key,value,offset,largeBytes\na,z,2,3\n", "Line 2 (key 'a') begins at byte 2")]
    public void A_wrong_row_is_named(string text, string message) =>
        Assert.StartsWith(message, Refusal(InputOf(text)), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"kvs":[{"key":"YQ==","value":"MQ==","lease":7587}]}""", "leases cannot be imported")]
    [InlineData("""{"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true}""", "etcd has more keys")]
    [InlineData(
        """[{"key":"a","flags":42,"value":"MQ=="}]""",
        "flags cannot be imported. Line 1 (key 'a') is the only")]
    [InlineData("""[{"key":"a","value":"ZGF2ZQ=="},{"key":"b","value":"ZXZl"}]""", "Every value looks like base64")]
    [InlineData("key,value,expires\na,1,tomorrow\n", "not imported: 'expires'.")]
    [InlineData("My keys\n\nkey,value\na,1\n", "Line 3 is the header.")]
    [InlineData("key,value\na,1\nkey,value\n", "repeats the header")]
    [InlineData("", "no rows"), InlineData("[]", "no rows"), InlineData("key,value\n", "no rows")]
    [InlineData("""{"header":{"revision":1}}""", "no rows")]
    public void What_is_not_carried_over_is_said(string text, string warning)
    {
        Read(InputOf(text));

        Assert.Contains(warning, Assert.Single(_notes.Warnings), StringComparison.Ordinal);
    }

    [Theory, InlineData("\n"), InlineData("\r\n"), InlineData("\r")]
    public void Stray_quotes_in_a_tab_separated_file_are_refused_until_an_option_decides(string end)
    {
        var file = InputOf("key\tvalue\na\t\"one\nb\ttwo\nc\t3\"\nd\tfour\n".Replace("\n", end));

        Assert.Matches("Line 2 .*'a'.*--quoting none.*--quoting standard", Refusal(file));
        Assert.Equal(["a=\"one", "b=two", "c=3\"", "d=four"], Read(file with { Quoting = CsvQuoting.None }));
        Assert.Equal([$"a=one{end}b\ttwo{end}c\t3", "d=four"], Read(file with { Quoting = CsvQuoting.Standard }));
        Assert.Empty(_notes.Warnings);
    }

    [Theory]
    [InlineData("key\tvalue\n\"a\t1\nb\"\t2\n")]
    [InlineData("key\tvalue\tnote\na\t1\t\"x\nb\t2\t5\"\n")]
    public void Stray_quotes_are_found_in_any_column(string text) =>
        Assert.Contains("looks like further rows", Refusal(InputOf(text)), StringComparison.Ordinal);

    [Theory, InlineData(','), InlineData(';'), InlineData('|')]
    public void With_other_separators_such_a_cell_is_imported_with_a_warning(char separator)
    {
        var file = InputOf("key,value\na,\"one\nb,2\"\n".Replace(',', separator));

        Assert.Equal([$"a=one\nb{separator}2"], Read(file));
        Assert.Matches("--quoting standard.* Line 2 .*'a'.* only", Assert.Single(_notes.Warnings));
        Assert.Equal(["a=\"one", "b=2\""], Read(file with { Quoting = CsvQuoting.None }));
    }

    [Theory]
    [InlineData("key\tvalue\tttl\r\na\t\"x\n\"\"y\"\"\"\t\r\n", "a=x\n\"y\"")]
    [InlineData("key\tvalue\na\t\"x\ty\"\n", "a=x\ty")]
    [InlineData("key,value,expiresAfterMs,key64,value64,offset,largeBytes\na,\"x\nb,2\",,,,,\n", "a=x\nb,2")]
    [InlineData("key\tvalue\texpiresAfterMs\tkey64\tvalue64\toffset\tlargeBytes\na\t\"x\nb\t2\"\n", "a=x\nb\t2")]
    public void Quoted_cells_of_spreadsheets_and_exports_need_no_option(string text, string row)
    {
        Assert.Equal([row], Read(InputOf(text)));
        Assert.Empty(_notes.Warnings);
    }

    [Fact]
    public void The_advice_for_too_many_cells_fits_the_option_for_quotes()
    {
        var unquoted = InputOf("key,value\na,\"x,y\"\n") with { Quoting = CsvQuoting.None };
        var joined = InputOf("key\tvalue\tnote\na\t1\t\"x\nb\t2\"\ty\n");

        Assert.Contains("With --quoting none, no cell can contain ','", Refusal(unquoted), StringComparison.Ordinal);
        Assert.Contains("add --quoting none", Refusal(joined), StringComparison.Ordinal);
    }

    [Fact]
    public void The_option_for_quotes_works_without_a_header_and_is_refused_for_JSON()
    {
        var bare = InputOf("\"a\t\"1\" x\n") with { Columns = ["key", "value"], Quoting = CsvQuoting.None };
        var json = InputOf("[]") with { Quoting = CsvQuoting.None };

        Assert.Equal(["\"a=\"1\" x"], Read(bare));
        Assert.Matches("--quoting.*CSV.*JSON", Refusal(json));
    }

    [Fact]
    public void Options_say_what_a_file_does_not_show()
    {
        var latin = InputOf(Encoding.Latin1.GetBytes("key,value\na,1\nb,ä\n"));

        Assert.Equal("line 3 is not UTF-8", Assert.Throws<DecoderFallbackException>(() => Read(latin)).Message);
        Assert.Equal(["a=1", "b=ä"], Read(latin with { Encoding = Encoding.Latin1 }));
        Assert.Equal(["a=1"], Read(InputOf("1;a\n") with { Columns = ["value", "key"] }));
        Assert.Equal(["a=1"], Read(InputOf("""{"key":"a","value":"MQ=="}""") with { Format = ImportFormat.Consul }));
    }

    [Theory, InlineData("{\"key\":\"a\",\"value\":\""), InlineData("key,value\na,\"")]
    public void A_row_without_an_end_takes_limited_memory(string beginning)
    {
        var file = new byte[3 * InputRecord.BytesMax];
        Array.Fill(file, (byte)'x');
        Encoding.UTF8.GetBytes(beginning, file);

        Assert.Contains("begins a row of more than 32 MiB", Refusal(InputOf(file)), StringComparison.Ordinal);
    }

    [Fact]
    public void Lines_are_counted_across_buffers_and_a_long_key_is_shortened()
    {
        var rows = string.Concat(Enumerable.Repeat("{\n\"key\":\"a\",\n\"value\":1},\n", 10_000));

        var message = Refusal(InputOf($"[{rows}{{\"key\":\"{new string('k', 5000)}\",\"value\":1}}]"));

        var half = new string('k', 40);
        Assert.Matches($"Line 30001 .*'{half}...{half}'.* 5000 bytes.* 4096", message);
    }

    private static ImportInput InputOf(string text) => InputOf(Encoding.UTF8.GetBytes(text));

    private static ImportInput InputOf(byte[] file) => new(() => new MemoryStream(file));

    private string Refusal(ImportInput input) => Assert.Throws<UsageException>(() => Read(input)).Message;

    private string[] Read(ImportInput input) =>
    [
        .. input.Rows(_notes).Select(row => row.Put).Select(put =>
            $"{Encoding.UTF8.GetString(put.Key.Span)}={Encoding.UTF8.GetString(put.Value.Span)}"
            + (put.ExpiresAfter is { } time ? $" for {time}" : "")),
    ];
}
