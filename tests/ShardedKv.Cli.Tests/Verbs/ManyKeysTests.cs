using System.Collections.Concurrent;
using System.Text;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class ManyKeysTests : IAsyncLifetime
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
    public async Task Several_keys_are_put_and_shown_in_their_order()
    {
        Assert.Equal(0, (await _skv.RunAsync("put", "b", "two", "a", "o ne", "c", "")).Code);

        Assert.Equal((0, "a\to ne\nb\ttwo\nc\t\n", ""), await _skv.RunAsync("get", "a", "b", "c"));
        Assert.Equal((1, "a\to ne\n", "skv: x: Not found: The key is absent.\n"), await _skv.RunAsync("get", "a", "x"));
        Assert.Equal((0, "{\"key\":\"b\",\"revision\":1,\"value\":\"two\"}\n", ""), await _skv.RunAsync("get", "b", "--json"));

        var odd = await _skv.RunAsync("put", "a", "1", "b");
        Assert.Equal((2, ""), (odd.Code, odd.Output));
        Assert.Contains("The key 'b' has no value", odd.Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_listing_of_any_length_goes_back_in_whatever_editor_saved_it()
    {
        var rows = string.Concat(Enumerable.Range(0, 4500).Select(row => $"{{\"key\":\"k{row}\",\"value\":\"ключ {row}\"}}\r\n"));
        await File.WriteAllTextAsync(Path.Combine(_skv.Folder, "rows"), rows, Encoding.Unicode);

        Assert.Equal((0, "4500\n", ""), await _skv.RunAsync("put-many", "--file", "rows"));
        Assert.Equal("ключ 4499@", _store.Text("k4499")[..10]);
        Assert.Equal((0, "4500\n", ""), await _skv.BashAsync("skv scan --json | skv put-many"));

        await File.WriteAllTextAsync(Path.Combine(_skv.Folder, "list"), "\uFEFF[\n{\"key\":\"a\",\"value\":\"1\"},\r\n{\"key\":\"b\",\"value\":\"2\"}]\n");
        Assert.Equal((0, "2\n", ""), await _skv.RunAsync("put-many", "-f", "list"));
    }

    [Fact]
    public async Task The_key_that_a_failed_run_prints_continues_it_and_fits_no_other_rows()
    {
        var (asked, refuses) = (new ConcurrentQueue<PutMany>(), true);
        _store.Instead = request =>
        {
            var chunk = (PutMany)request;
            asked.Enqueue(chunk);
            return new ManyAnswered([.. chunk.Puts.Select(put => refuses && put.Key.Span.SequenceEqual("k10500"u8)
                ? new Rejected(RejectReason.ValueBounds, "the value is too long")
                : (KvReply)new Done(new Revision(1)))]);
        };
        string[] rows = [.. Enumerable.Range(0, 13_000).Select(row => $"{{\"key\":\"k{row}\",\"value\":\"v\"}}")];
        await File.WriteAllLinesAsync(Path.Combine(_skv.Folder, "rows"), rows);
        await File.WriteAllLinesAsync(Path.Combine(_skv.Folder, "other"), rows[1..]);
        await File.WriteAllLinesAsync(Path.Combine(_skv.Folder, "fewer"), rows[..4_000]);

        var failed = await _skv.RunAsync("put-many", "-f", "rows");
        var (key, first) = (failed.Error.Split(' ')[^1].Trim(), asked.Single(chunk => chunk.Number!.Value == 6));

        // The shards may forget the answers to the chunks that were set, but not the one that failed.
        Assert.Contains("The first 10000 keys were set", failed.Error, StringComparison.Ordinal);
        Assert.InRange(asked.Max(chunk => chunk.Number!.Done), 2, 5);

        refuses = false;
        foreach (var file in (string[])["other", "fewer"])
        {
            var refused = await _skv.RunAsync("put-many", "-f", file, "--idempotency-key", key);
            Assert.Equal((3, ""), (refused.Code, refused.Output));
            Assert.Contains("nothing was written", refused.Error, StringComparison.Ordinal);
        }

        Assert.Equal((0, "13000\n", ""), await _skv.RunAsync("put-many", "-f", "rows", "--idempotency-key", key));
        var again = asked.Where(chunk => chunk.Number!.Client != first.Number!.Client && chunk.Id == first.Id);
        Assert.Equal(first.Puts[0].Key, Assert.Single(again).Puts[0].Key);
        Assert.Single(asked, chunk => chunk.Puts[0].Key.Span.SequenceEqual("k8000"u8));

        // A chunk whose rows were edited is another write.
        await File.WriteAllLinesAsync(Path.Combine(_skv.Folder, "edited"), [.. rows[..10_500], .. rows[10_501..]]);
        Assert.Equal((0, "12999\n", ""), await _skv.RunAsync("put-many", "-f", "edited", "--idempotency-key", key));
        Assert.Equal(2, asked.Count(chunk => chunk.Id == first.Id));
    }

    [SkippableFact]
    public async Task A_line_that_is_no_row_and_a_key_that_fails_are_named()
    {
        Assert.Equal((2, "", "skv: Line 2 has no value.\n"), await _skv.BashAsync("printf '{\"key\":\"a\",\"value\":\"1\"}\\n{\"key\":\"b\"}\\n' | skv put-many"));

        _store.Instead = _ => new ManyAnswered([new Done(new Revision(1)), new Rejected(RejectReason.ValueBounds, "the value is too long")]);
        var failed = await _skv.BashAsync("printf '{\"key\":\"a\",\"value\":\"1\"}\\n{\"key\":\"b\",\"value\":\"2\"}\\n' | skv put-many --idempotency-key load");

        Assert.Equal((3, ""), (failed.Code, failed.Output));
        Assert.StartsWith("skv: b: ", failed.Error, StringComparison.Ordinal);
        Assert.Contains("--idempotency-key load", failed.Error, StringComparison.Ordinal);
    }
}
