using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class DeleteVerbTests : IAsyncLifetime
{
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(4);
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
        foreach (var key in (string[])["cart/1", "cart/2", "cart/3", "user/1", "user/2"])
        {
            _store.Put(key, "v");
        }
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task A_range_is_deleted_and_its_keys_are_counted()
    {
        Assert.Equal((0, "2\n", ""), await _skv.RunAsync("delete", "--prefix", "cart/", "--from", "cart/2"));
        Assert.Equal((0, "0\n", ""), await _skv.RunAsync("delete", "--to", "cart/1"));
        Assert.Equal((0, "1\n", ""), await _skv.RunAsync("delete", "--key64", "--prefix", "Y2FydC8"));
        Assert.Equal((0, "2\n", ""), await _skv.RunAsync("delete", "--all"));
    }

    [SkippableFact]
    public async Task A_deleted_value_that_could_not_be_printed_can_be_fetched_again()
    {
        Skip.IfNot(File.Exists("/dev/full"), "this system has no device that is always full");

        var lost = await _skv.BashAsync("skv get-and-delete cart/1 > /dev/full");
        var again = await _skv.RunAsync(["get-and-delete", "cart/1", .. lost.Error.TrimEnd().Split(' ')[^2..]]);

        Assert.Equal((11, "absent"), (lost.Code, _store.Text("cart/1")));
        Assert.Equal((0, "v", ""), again);
    }

    [Fact]
    public async Task A_missing_or_empty_prefix_deletes_nothing()
    {
        string[][] mistakes = [[], ["--prefix"], ["--from", "--key64"], ["user/1", "--prefix", "cart/"]];

        var empty = await _skv.RunAsync("delete", "--prefix", "");

        Assert.Equal(
            (2, "", "skv: --prefix is empty, so nothing was deleted. To delete every key, use --all.\n"), empty);
        foreach (var mistake in mistakes)
        {
            Assert.Equal(2, (await _skv.RunAsync(["delete", .. mistake])).Code);
        }

        Assert.Equal((0, "5\n", ""), await _skv.RunAsync("scan", "--count"));
    }
}
