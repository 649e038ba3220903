using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Files that are too large for one request.</summary>
public sealed class LargeValueTests : IAsyncLifetime
{
    private static readonly Key Disk = Key.FromText("disk");

    private readonly KvTestRegion _region = new();
    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(1);
        _store.Region = _region;
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
        var bytes = new byte[2_500_001];
        new Random(1).NextBytes(bytes);
        await File.WriteAllBytesAsync(Path.Combine(_skv.Folder, "disk.img"), bytes);
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [SkippableFact]
    public async Task A_file_comes_back_as_it_went_also_through_pipes()
    {
        var put = await _skv.RunAsync("put", "disk", "-f", "disk.img", "--expires-after", "1h");
        Assert.Equal((0, "Storing disk: 2.4 MiB of 2.4 MiB"), (put.Code, put.Error.Split('\n')[^2].Split(" (")[0]));

        Assert.Equal(0, (await _skv.RunAsync("get", "disk", "-o", "back.img")).Code);
        Assert.Equal((0, "same\n", ""), await _skv.BashAsync("cmp disk.img back.img && skv get disk | cmp disk.img - && echo same"));
        Assert.NotNull(Assert.IsType<Found>(await _region.AskAsync(new Get(Disk))).ExpiresIn);

        Assert.Equal(0, (await _skv.BashAsync("cat disk.img disk.img | skv put twice")).Code);
        Assert.Equal((0, "5000002\n", ""), await _skv.BashAsync("skv get twice | wc -c"));
        Assert.Equal((0, "", ""), await _skv.BashAsync("skv put small 1 > no && skv get small -o small.txt && grep -q '^1$' small.txt"));
        Assert.Equal((1, false), ((await _skv.RunAsync("get", "absent", "-o", "absent.txt")).Code, File.Exists(Path.Combine(_skv.Folder, "absent.txt"))));
    }

    [SkippableFact]
    public async Task Among_other_keys_a_large_value_is_shown_by_its_length()
    {
        var begun = Assert.IsType<Watched>(await _region.AskAsync(new Watch(KeyRange.All)));
        await _skv.BashAsync(@"skv put disk -f disk.img && skv put note '\[7 bytes in parts]'");
        const string Rows = "disk\t\\[2500001 bytes in parts]\nnote\t\\\\[7 bytes in parts]\n";

        Assert.Equal((0, Rows, ""), await _skv.RunAsync("scan"));
        Assert.Equal((0, Rows, ""), await _skv.RunAsync("get", "disk", "note"));
        Assert.Equal("put\tdisk\t\\[2500001 bytes in parts]\n", (await _skv.BashAsync($"skv watch disk --since {begun.Next.ToText()} | head -n 1")).Output);
        Assert.Equal("\"largeBytes\":2500001\n", (await _skv.BashAsync("skv scan --json | grep -o '.largeBytes[^}]*'")).Output);
    }

    [SkippableFact]
    public async Task The_row_of_a_large_value_is_not_taken_for_the_value()
    {
        await _skv.RunAsync("put", "disk", "-f", "disk.img");

        var copy = await _skv.BashAsync("skv scan --json | sed s/disk/copy/ | skv put-many");

        Assert.Equal(3, copy.Code);
        Assert.Contains("Copy a large value by its content", copy.Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task The_same_command_goes_on_with_an_upload_that_broke_off()
    {
        var parts = 0;
        _store.Instead = request => request is CompareAndSet && ++parts > 20 ? new Rejected(RejectReason.ValueBounds, "the test has enough") : null;
        var broken = await _skv.RunAsync("put", "disk", "-f", "disk.img");
        Assert.Equal(3, broken.Code);
        Assert.Contains("the test has enough", broken.Error, StringComparison.Ordinal);
        Assert.IsType<NotFound>(await _region.AskAsync(new Get(Disk)));

        (parts, _store.Instead) = (0, request => request is CompareAndSet && ++parts < 0 ? new NotFound() : null);
        Assert.Equal(0, (await _skv.RunAsync("put", "disk", "-f", "disk.img")).Code);

        Assert.InRange(parts, 15, 30);
        Assert.Equal((0, "same\n", ""), await _skv.BashAsync("skv get disk | cmp disk.img - && echo same"));
    }

    [Fact]
    public async Task A_file_is_set_under_a_condition()
    {
        Assert.Equal(0, (await _skv.RunAsync("cas", "disk", "-f", "disk.img", "--if-absent")).Code);

        var again = await _skv.RunAsync("cas", "disk", "-f", "disk.img", "--if-absent");

        Assert.Equal(9, again.Code);
        Assert.Matches("condition.*revision", again.Error);
    }

    [Fact]
    public async Task A_value_that_cannot_be_read_or_kept_leaves_a_reason_and_no_file()
    {
        await _skv.RunAsync("put", "disk", "-f", "disk.img");
        var nowhere = await _skv.RunAsync("get", "disk", "-o", "no-such-folder/back.img");
        _store.Instead = request => request is Get && request.Key != Disk ? new NotFound() : null;

        var gone = await _skv.RunAsync("get", "disk", "-o", "back.img");

        Assert.StartsWith("skv: The value cannot be written to 'no-such-folder/back.img'", nowhere.Error, StringComparison.Ordinal);
        Assert.Equal(3, gone.Code);
        Assert.Matches("replaced or deleted", gone.Error.Split('\n')[^2]);
        Assert.Empty(Directory.GetFiles(_skv.Folder, "back.img*"));
    }
}
