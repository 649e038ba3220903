using System.Buffers;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class ScanVerbTests : IAsyncLifetime
{
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(4);
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Every_option_shows_what_it_says()
    {
        foreach (var key in (string[])["cart/1", "cart/2", "cart/3", "user/1"])
        {
            _store.Put(key, "v" + key[^1]);
        }

        (string Line, int Code, string Output)[] lines =
        [
            ("scan", 0, "cart/1\tv1\ncart/2\tv2\ncart/3\tv3\nuser/1\tv1\n"),
            ("scan cart/ --descending --limit 2", 0, "cart/3\tv3\ncart/2\tv2\n"),
            ("scan --keys --from cart/2 --to user/1", 0, "cart/2\ncart/3\n"),
            ("keys cart/ --from cart/3", 0, "cart/3\n"),
            ("keys --key64 Y2FydC8 --limit 1", 0, "cart/1\n"),
            ("keys nothing", 0, ""),
            ("scan cart/ --count", 0, "3\n"),
            ("scan cart/ --count --json", 0, "{\"count\":3}\n"),
            ("scan user --json", 0, "{\"key\":\"user/1\",\"revision\":1,\"value\":\"v1\"}\n"),
            ("keys user --json", 0, "{\"key\":\"user/1\",\"revision\":1}\n"),
            ("scan --json --raw", 2, ""),
            ("scan --limit 0", 2, ""),
            ("list", 2, ""),
            ("scan -a 127.0.0.1:1", 4, ""),
        ];
        foreach (var (line, code, output) in lines)
        {
            var ended = await _skv.RunAsync(line.Split(' '));
            Assert.Equal((line, code, output), (line, ended.Code, ended.Output));
        }
    }

    [SkippableFact]
    public async Task What_a_terminal_could_obey_is_escaped_as_printf_reads_it()
    {
        _store.Put("a\u001b[2J", "one\ntwo\\\u0007");

        Assert.Equal((0, "a\\x1b[2J\tone\\ntwo\\\\\\x07\n", ""), await _skv.RunAsync("scan"));
        Assert.Equal((0, "a\u001b[2J\tone\ntwo\\\u0007\n", ""), await _skv.RunAsync("scan", "--raw"));
        Assert.Equal((0, "one\ntwo\\\u0007", ""), await _skv.BashAsync("skv get \"$(printf %b \"$(skv keys)\")\""));
    }

    [Theory]
    [InlineData("ключ 👩‍💻 é", "ключ 👩‍💻 é"), InlineData("\u009b2J", "\\xc2\\x9b2J"), InlineData("\u202Etxt", "\\xe2\\x80\\xaetxt"), InlineData("\u007f\t\r", "\\x7f\\t\\r")]
    public void Only_signs_that_are_seen_stand_as_they_are(string value, string expected) => Assert.Equal(expected, Printed(Encoding.UTF8.GetBytes(value)));

    [Fact]
    public void Bytes_that_are_no_text_are_numbers() => Assert.Equal("\\xffa\\xd0", Printed([0xFF, (byte)'a', 0xD0]));

    /// <summary>As of a store with any number of keys: it never says that this was all.</summary>
    [SkippableFact]
    public async Task A_scan_ends_when_nobody_reads_it_any_more()
    {
        var number = 0;
        _store.Instead = request => request is not Scan { Limit: var limit } ? null : new Scanned(
            [.. Enumerable.Range(0, limit).Select(at => new ScannedRow(Key.FromText($"key {++number}"), new Revision(1), default))], limit, Key.FromText($"key {number}"));

        Assert.Equal((0, "key 1\nkey 2\n", ""), await _skv.BashAsync("skv keys | head -n 2"));
        Assert.Equal((0, "25000\n", ""), await _skv.BashAsync("skv keys --limit 25000 | wc -l"));
    }

    /// <summary>Half a listing must not pass for a whole one.</summary>
    [Fact]
    public async Task A_scan_that_cannot_go_on_fails_after_what_it_has_shown()
    {
        _store.Instead = request => request is not Scan { After: var after } ? null
            : after is null ? new Scanned([new ScannedRow(Key.FromText("a"), new Revision(1), default)], 1, Key.FromText("a"))
            : new Unavailable("no leader");

        var ended = await ShortTimeout.RunAsync(
            timeout => _skv.RunAsync("keys", "--timeout", ShortTimeout.AsOption(timeout)),
            wasTooShort: run => ShortTimeout.IsSilence(run.Error));

        Assert.Equal((4, "a\n", "skv: Unavailable: no leader\n"), ended);
    }

    [Theory]
    [InlineData("{\"key\":\"ключ 🙂\"}\n", "{\"key\":\"ключ 🙂\"}\n")]
    [InlineData("{\"key\":\"a\u202Eb\"}\n", "{\"key\":\"a\\u202Eb\"}\n")]
    [InlineData("{\"key\":\"\U000E0041\"}\n", "{\"key\":\"\\uDB40\\uDC41\"}\n")]
    public void Json_for_a_terminal_has_no_sign_that_nobody_sees(string json, string shown) =>
        Assert.Equal(shown, Encoding.UTF8.GetString(PrintableText.OfJson(Encoding.UTF8.GetBytes(json)).Span));

    private static string Printed(byte[] bytes)
    {
        var text = new ArrayBufferWriter<byte>();
        PrintableText.Write(text, bytes);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
