using ShardedKv.Cli.Tests.Import;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Export;

/// <summary>The time of the stores stands still, so times to live can be compared exactly.</summary>
public sealed class ExportVerbTests(ExportVerbTests.Source source) : IClassFixture<ExportVerbTests.Source>, IDisposable
{
    private readonly Skv _skv = new() { Environment = { ["SKV_ADDRESS"] = source.Store.Address.ToString() } };

    public void Dispose()
    {
        source.Store.Instead = _ => null;
        _skv.Dispose();
    }

    [SkippableTheory]
    [InlineData("set -o pipefail; skv export | skv import -")]
    [InlineData("skv export -o all.json && head -c 1 all.json | grep -qF [ && skv import all.json")]
    [InlineData("skv export -o all.csv && skv import all.csv")]
    public async Task Everything_arrives_as_it_was(string copy)
    {
        await using var target = await StoreInProcess.StartAsync(1);

        var (code, _, error) = await _skv.BashAsync($"{copy} -a {target.Address}");

        Assert.True(code == 0, error);
        Assert.Equal(await StoreContent.OfAsync(source.Store), await StoreContent.OfAsync(target));
    }

    [Fact]
    public async Task No_cell_begins_a_formula_whichever_separator_a_spreadsheet_expects()
    {
        var (code, output, _) = await _skv.RunAsync("export", "--format", "csv");

        Assert.Equal(0, code);
        Assert.DoesNotMatch("""(^|[,;\t\r\n])[\s"]*([+=@＝]|-(?!5,))""", output);
        Assert.Contains("\n,-5,,LTU,,,\n", output, StringComparison.Ordinal);
        Assert.Contains("\ngröße,größe,,,,,\n", output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task An_interrupted_export_leaves_the_old_file_and_is_resumed()
    {
        _skv.Write("all.json", "old");
        source.Store.Instead = request =>
            request is Scan { Range.From: null } ? null : new Rejected(RejectReason.Forbidden, "no parts today");
        var stopped = await _skv.RunAsync("export", "-o", "all.json");
        var kept = await File.ReadAllTextAsync(Path.Combine(_skv.Folder, "all.json"));
        source.Store.Instead = _ => null;

        var other = await _skv.RunAsync("export", "-o", "all.json", "--resume", "--prefix", "a");
        var resumed = await _skv.RunAsync("export", "-o", "all.json", "--resume", "--json");

        Assert.Equal((3, "old", 3, 0), (stopped.Code, kept, other.Code, resumed.Code));
        Assert.EndsWith("run the same command with --resume\n", stopped.Error, StringComparison.Ordinal);
        Assert.Matches("""^\{"format":"json","keys":\d+,"bytes":\d+,"resumedAfter":[1-9]""", resumed.Output);
        var compared = await _skv.BashAsync("skv export --format json | cmp - all.json && ls -A");
        Assert.Equal((0, "all.json\n"), (compared.Code, compared.Output));
    }

    [SkippableFact]
    public async Task An_export_that_is_not_read_to_its_end_fails()
    {
        var (code, _, error) = await _skv.BashAsync("set -o pipefail; skv export | head -c 1");

        Assert.Equal(11, code);
        Assert.Contains("The export is incomplete", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_promises_compression_is_refused()
    {
        Assert.Equal(2, (await _skv.RunAsync("export", "-o", "all.csv.gz")).Code);
        Assert.Empty(Directory.GetFiles(_skv.Folder));
    }

    [Fact]
    public async Task A_range_is_exported_as_scan_prints_it()
    {
        var exported = await _skv.RunAsync("export", "--prefix", "a", "--from", "a;");
        var scanned = await _skv.RunAsync("scan", "a", "--from", "a;", "--json");

        Assert.Equal(scanned.Output, exported.Output);
        Assert.Matches(@"\nExported 2 keys \(\d+ bytes\) as jsonl.\n$", exported.Error);
    }

    public sealed class Source : IAsyncLifetime
    {
        private static readonly string[] Texts =
        [
            "=1+1", "+1", "-5", "-5+1", "@SUM(A1)", "\t=1", "\r=1", " =1", "＝1", "a;=1", "a\n-1", "a\r\nb", "'=1",
            "größe", " ", "\"", "one, \"two\"\nthree", "key", "sep=;", "\uFEFF", "\u001b[2J", "\0", "😀",
        ];

        public StoreInProcess Store { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Store = await StoreInProcess.StartAsync(2);
            Array.ForEach(Texts, text => Store.Put(text, text));
            Store.Put("empty", "");
            Store.Put("a|b", "bar");
            using var client = new KvClient(new KvClientOptions([Store.Address]));
            byte[] binary = [0xF8, 0, 0xFF];
            await client.AskAsync(new Put(Key.Of(binary), binary) { ExpiresAfter = TimeSpan.FromDays(7) });
            foreach (var (key, length) in new[] { ("large", 1_300_001), ("large too", 70_000) })
            {
                var value = new byte[length];
                new Random(length).NextBytes(value);
                var with = new ObjectPut { ExpiresAfter = TimeSpan.FromHours(1) };
                Assert.IsType<Done>(await client.PutObjectAsync(Key.FromText(key), new MemoryStream(value), with));
            }
        }

        public async Task DisposeAsync() => await Store.DisposeAsync();
    }
}
