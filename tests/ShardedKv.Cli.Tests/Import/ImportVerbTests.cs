using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Import;

public sealed class ImportVerbTests : IAsyncLifetime
{
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(2);
        _skv.Environment["SKV_ADDRESS"] = _store.Address.ToString();
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task A_file_with_a_wrong_row_changes_nothing()
    {
        _skv.Write("rows.csv", Rows(2500) + "last,1,2\n");

        var (code, output, error) = await _skv.RunAsync("import", "rows.csv");

        Assert.Equal((2, "", "absent"), (code, output, _store.Text("k0")));
        Assert.StartsWith("skv: Line 2502 (key 'last') has 3 cells", error, StringComparison.Ordinal);
    }

    [SkippableTheory, InlineData("rows.csv"), InlineData("- < rows.csv")]
    public async Task An_import_resumes_at_the_row_that_was_refused(string input)
    {
        _skv.Write("rows.csv", Rows(2500));
        _store.Instead = request => request is not PutMany many ? null : new ManyAnswered(
        [
            .. many.Puts.Select(put => put.Key.Span.SequenceEqual("k2400"u8)
                ? (KvReply)new Rejected(RejectReason.Forbidden, "not yours")
                : new Done(new Revision(1))),
        ]);
        var (code, _, error) = await _skv.BashAsync($"skv import {input}");
        Assert.Equal(3, code);
        Assert.Contains("Line 2402 (key 'k2400'): not yours.", error, StringComparison.Ordinal);
        var resume = error[error.LastIndexOf("--resume", StringComparison.Ordinal)..].Trim();
        _store.Instead = _ => null;

        _skv.Write("rows.csv", Rows(2500).Replace("k7,", "other,", StringComparison.Ordinal));
        var changed = await _skv.BashAsync($"skv import {resume} {input}");
        _skv.Write("rows.csv", Rows(2500));
        var resumed = await _skv.BashAsync($"skv import --json {resume} {input}");

        Assert.Equal(3, changed.Code);
        Assert.Equal(
            (0, """{"format":"csv","keys":2500,"bytes":20280,"resumedAfter":2400,"warnings":[]}""" + "\n"),
            (resumed.Code, resumed.Output));
        Assert.Equal(100, (await StoreContent.OfAsync(_store)).Count);
        Assert.Equal(["rows.csv"], Directory.GetFiles(_skv.Folder).Select(Path.GetFileName));
    }

    [Fact]
    public async Task A_killed_import_resumes_after_its_last_confirmed_chunk()
    {
        _skv.Write("rows.csv", Rows(2500));
        var second = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.Instead = request => request switch
        {
            PutMany { Puts.Length: 500 } => Stall(),
            PutMany many => new ManyAnswered([.. many.Puts.Select(_ => new Done(new Revision(1)))]),
            _ => null,
        };
        using (var killed = _skv.Start("import", "rows.csv"))
        {
            await second.Task.WaitAsync(TimeSpan.FromSeconds(60));
            killed.Kill();
            await killed.WaitForExitAsync();
        }

        _store.Instead = _ => null;
        var elsewhere = await _skv.RunAsync("import", "rows.csv", "--resume", "-a", $"localhost:{_store.Address.Port}");
        var (code, output, _) = await _skv.RunAsync("import", "rows.csv", "--resume");

        Assert.Equal(3, elsewhere.Code);
        Assert.Equal(
            (0, "Imported 2500 keys (19.8 KiB), read as csv. An earlier run had set 2000 of them.\n"), (code, output));
        Assert.Equal(500, (await StoreContent.OfAsync(_store)).Count);

        KvReply Stall()
        {
            second.TrySetResult();
            return new Unavailable("the shard has no leader");
        }
    }

    [SkippableFact]
    public async Task A_large_value_that_is_cut_off_leaves_its_key_as_it_was()
    {
        _store.Put("big", "old");
        _skv.Write("rows.csv", $"key,value,offset,largeBytes\nbig,{new string('x', 200_000)},0,300000\n");

        var (code, _, error) = await _skv.BashAsync("skv import - < rows.csv");

        Assert.Equal((2, "old@v1"), (code, _store.Text("big")));
        Assert.Contains("Line 2 (key 'big') is not followed by the part", error, StringComparison.Ordinal);
    }

    private static string Rows(int count) =>
        "key,value\n" + string.Concat(Enumerable.Range(0, count).Select(row => $"k{row},{row}\n"));
}
