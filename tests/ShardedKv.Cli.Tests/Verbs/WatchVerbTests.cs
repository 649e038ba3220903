using System.Diagnostics;
using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class WatchVerbTests : IAsyncLifetime
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    private readonly KvTestRegion _region = new();
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(1);
        _store.Region = _region;
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [SkippableFact]
    public async Task Each_change_is_a_line_at_once_until_it_is_interrupted()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "it sends the signals of Linux");
        using var watch = _skv.Start("watch", "--prefix", "cart/", "--show-token");
        var begun = await TokenAsync(watch);
        Put("user/1", "not watched");
        Put("cart/1", "one\ntwo");
        Assert.Equal("put\tcart/1\tone\\ntwo", await watch.StandardOutput.ReadLineAsync().WaitAsync(Soon));
        await _region.AskAsync(new Delete(Key.FromText("cart/1")));
        Assert.Equal("deleted\tcart/1", await watch.StandardOutput.ReadLineAsync().WaitAsync(Soon));

        Signals.Send(watch.Id, Signals.Interrupt);
        await watch.WaitForExitAsync().WaitAsync(Soon);

        Assert.Equal(130, watch.ExitCode);
        var ended = await TokenAsync(watch);
        Put("cart/1", "pen");
        Assert.Equal((0, "put\tcart/1\tpen\n", ""), await _skv.BashAsync($"skv watch cart/1 --since {ended} | head -n 1"));
        Assert.Equal((0, "put\tcart/1\n", ""), await _skv.BashAsync($"skv watch --from cart/ --to user/ --keys --since {begun} | head -n 1"));
    }

    [SkippableFact]
    public async Task A_line_of_json_has_the_token_to_go_on_behind_it()
    {
        var begun = Assert.IsType<Watched>(await _region.AskAsync(new Watch(KeyRange.All)));
        Put("{a}1", "one");
        Put("{a}2", "\"two\"");

        var (_, first, _) = await _skv.BashAsync($"skv watch --json --since {begun.Next.ToText()} | head -n 1");
        using var line = JsonDocument.Parse(first);
        var next = line.RootElement.GetProperty("next").GetString();

        Assert.Equal(("put", "{a}1", 1, "one"), (Text("kind"), Text("key"), line.RootElement.GetProperty("revision").GetInt32(), Text("value")));
        Assert.Equal((0, "put\t{a}2\t\"two\"\n", ""), await _skv.BashAsync($"skv watch --since {next} | head -n 1"));

        string? Text(string name) => line.RootElement.GetProperty(name).GetString();
    }

    [Fact]
    public async Task What_cannot_be_watched_has_a_code_and_names_what_to_do()
    {
        var begun = Assert.IsType<Watched>(await _region.AskAsync(new Watch(KeyRange.All))).Next.ToText();
        _region.AnswerNext(new Compacted());
        var missing = await _skv.RunAsync("watch", "--since", begun);

        Assert.Equal((13, ""), (missing.Code, missing.Output));
        Assert.Matches("--since.*skv scan", missing.Error);
        Assert.Equal(
            (2, "", "skv: 'now' is not a valid watch token. Use one printed by --json or --show-token.\n"),
            await _skv.RunAsync("watch", "--since", "now"));
        Assert.Equal(2, (await _skv.RunAsync("watch", "a", "--prefix", "b")).Code);
        Assert.Equal(4, (await _skv.RunAsync("watch", "-a", "127.0.0.1:1")).Code);
    }

    [Fact]
    public async Task An_outage_is_reported_and_no_change_is_missed()
    {
        using var watch = _skv.Start("watch", "--show-token");
        await TokenAsync(watch);
        _store.Instead = request => request is Watch ? new Unavailable("s3 has no leader") : null;
        Put("a", "1");

        var interrupted = await watch.StandardError.ReadLineAsync().WaitAsync(Soon);
        Put("a", "2");
        _store.Instead = _ => null;

        Assert.StartsWith("skv: No node can report changes now.", interrupted, StringComparison.Ordinal);
        Assert.Equal("skv: The watch has resumed.", await watch.StandardError.ReadLineAsync().WaitAsync(Soon));
        Assert.Equal("put\ta\t1", await watch.StandardOutput.ReadLineAsync().WaitAsync(Soon));
        Assert.Equal("put\ta\t2", await watch.StandardOutput.ReadLineAsync().WaitAsync(Soon));
        watch.Kill();
    }

    private static async Task<string> TokenAsync(Process watch)
    {
        var line = await watch.StandardError.ReadLineAsync().WaitAsync(Soon);
        Assert.StartsWith("token: ", line, StringComparison.Ordinal);
        return line!["token: ".Length..];
    }

    private void Put(string key, string value) => Assert.IsType<Done>(_region.AskAsync(new Put(Key.FromText(key), Encoding.UTF8.GetBytes(value))).Result);
}
