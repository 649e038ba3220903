using System.Diagnostics;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class LockVerbTests : IAsyncLifetime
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
    public async Task A_command_runs_under_the_lock_and_its_code_is_passed_on()
    {
        Assert.Equal((7, "1@nightly\n1\n", ""), await _skv.BashAsync("""export -f skv; skv lock nightly -- bash -c 'echo "$SKV_LOCK_TOKEN"; skv increment runs --holding "$SKV_LOCK_TOKEN"; exit 7'"""));
        Assert.Equal((0, "free\n", ""), await _skv.RunAsync("lock", "nightly"));
        Assert.Equal((0, "1", ""), await _skv.BashAsync("""export -f skv; skv lock nightly -- bash -c 'skv get runs --holding "$SKV_LOCK_TOKEN"'"""));
        Assert.Equal(3, (await _skv.RunAsync("get", "runs", "--holding", "1@nightly")).Code);
        Assert.Equal(2, (await _skv.RunAsync("get", "runs", "--holding", "nightly")).Code);
        Assert.Equal(127, (await _skv.RunAsync("lock", "nightly", "--", "no-such-program")).Code);
        Assert.Equal(4, (await _skv.RunAsync("lock", "nightly", "-a", "127.0.0.1:1", "--timeout", "100ms", "--", "true")).Code);
    }

    [SkippableFact]
    public async Task Candidates_lead_one_after_the_other_and_a_deposed_one_cannot_announce_itself()
    {
        var begun = Assert.IsType<Watched>(await _region.AskAsync(new Watch(KeyRange.All)));
        using var first = Campaign("ann");
        var deposed = await first.StandardOutput.ReadLineAsync().WaitAsync(Soon);
        using var second = Campaign("bob");
        Assert.Equal("skv: Waiting for the lock leader.", await second.StandardError.ReadLineAsync().WaitAsync(Soon));

        first.StandardInput.Close();

        Assert.EndsWith("@leader", await second.StandardOutput.ReadLineAsync().WaitAsync(Soon), StringComparison.Ordinal);
        Assert.Equal(3, (await _skv.RunAsync("put", "leader", "ann", "--holding", deposed!)).Code);
        Assert.Equal("put\tleader\tann\nput\tleader\tbob\n", (await _skv.BashAsync($"skv watch leader --since {begun.Next.ToText()} | head -n 2")).Output);
        second.StandardInput.Close();
        await Task.WhenAll(first.WaitForExitAsync(), second.WaitForExitAsync()).WaitAsync(Soon);
        Assert.Equal("free\nbob", (await _skv.BashAsync("skv lock leader; skv get leader")).Output);

        // Prints its token once it has announced itself, and leads until its input ends.
        Process Campaign(string name) => _skv.Start(
            "lock", "leader", "--", "sh", "-c", $"""{SkvProcess.Program} put leader {name} --holding "$SKV_LOCK_TOKEN" >/dev/null && echo "$SKV_LOCK_TOKEN" && exec cat""");
    }

    [Fact]
    public async Task Whoever_does_not_get_the_lock_in_time_runs_nothing()
    {
        await using var held = await _region.LockAsync(Key.FromText("nightly"));

        Assert.Equal(
            (14, "", "skv: Another client holds the lock nightly.\n"),
            await _skv.RunAsync("lock", "nightly", "--no-wait", "--", "echo", "runs"));
        var late = await _skv.RunAsync("lock", "nightly", "--wait", "100ms", "--", "echo", "runs");

        Assert.Equal((14, ""), (late.Code, late.Output));
        Assert.StartsWith("1@nightly\t", (await _skv.RunAsync("lock", "nightly")).Output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_command_whose_lock_is_lost_is_ended_with_what_it_has_started()
    {
        using var runs = _skv.Start("lock", "nightly", "--for", "20s", "--", "sh", "-c", "trap 'echo ends; exit 0' TERM; sleep 600 & echo begins; wait");
        Assert.Equal("begins", await runs.StandardOutput.ReadLineAsync().WaitAsync(Soon));

        _store.Instead = request => request is RenewLock ? new LockLost() : null;

        // The output ends with the last process that has it open.
        Assert.Equal("ends\n", await runs.StandardOutput.ReadToEndAsync().WaitAsync(Soon));
        await runs.WaitForExitAsync().WaitAsync(Soon);
        Assert.Equal(14, runs.ExitCode);
        Assert.Contains("was taken away", await runs.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_signal_goes_to_the_command_which_ends_as_it_pleases_and_leaves_nothing_running()
    {
        using var runs = _skv.Start("lock", "nightly", "--", "sh", "-c", "trap 'exit 9' TERM; (trap '' TERM; echo begins; exec sleep 600) & wait");
        Assert.Equal("begins", await runs.StandardOutput.ReadLineAsync().WaitAsync(Soon));

        using (Process.Start("kill", ["-TERM", $"{runs.Id}"]))
        {
            await runs.WaitForExitAsync().WaitAsync(Soon);
        }

        Assert.Equal((9, ""), (runs.ExitCode, await runs.StandardOutput.ReadToEndAsync().WaitAsync(Soon)));
        Assert.Equal("free\n", (await _skv.RunAsync("lock", "nightly")).Output);
    }
}
