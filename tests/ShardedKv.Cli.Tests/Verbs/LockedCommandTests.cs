using System.Diagnostics;
using System.Globalization;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>The command of <c>skv lock</c> when skv gets a signal. All processes of a command share its standard
/// output, so the end of that output shows that none of them is left.</summary>
public sealed class LockedCommandTests : IAsyncLifetime
{
    private const int Quit = 3;
    private const int User1 = 10;

    /// <summary>Has a child, a child that ignores SIGTERM, and an orphan in a session of its own.</summary>
    private const string Family = "sleep 60 & (setsid sleep 60 &); (trap '' TERM; echo $PPID; exec sleep 60) & wait";

    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    private readonly Skv _skv = new();
    private StoreInProcess _store = null!;

    public async Task InitializeAsync()
    {
        _store = await StoreInProcess.StartAsync(1);
        _store.Region = new KvTestRegion();
        _skv.Environment["SKV_ADDRESS"] = $"{_store.Address.Host}:{_store.Address.Port}";
    }

    public async Task DisposeAsync()
    {
        _skv.Dispose();
        await _store.DisposeAsync();
    }

    [SkippableTheory, InlineData(Signals.Kill), InlineData(Quit), InlineData(User1)]
    public async Task The_command_and_all_its_descendants_end_with_skv(int signal)
    {
        using var skv = Start(Family);
        await LineAsync(skv);

        Signals.Send(skv.Id, signal);

        Assert.Equal((128 + signal, ""), await EndAsync(skv));
    }

    [SkippableFact]
    public async Task The_command_can_clean_up_after_skv_was_killed()
    {
        using var skv = Start("trap 'echo cleans up; exit' TERM; sleep 60 & echo begins; wait", lasts: "100s");
        await LineAsync(skv);

        Signals.Send(skv.Id, Signals.Kill);

        Assert.Equal((137, "cleans up\n"), await EndAsync(skv));
    }

    [SkippableFact]
    public async Task A_command_runs_for_longer_than_the_locks_time_while_skv_renews_it()
    {
        using var skv = Start("sleep 7; echo done", lasts: "6s");

        Assert.Equal((0, "done\n"), await EndAsync(skv));
    }

    [SkippableFact]
    public async Task The_command_ends_with_the_locks_time_while_skv_is_paused()
    {
        using var skv = Start("trap 'echo ended; exit' TERM; sleep 60 & echo begins; wait", lasts: "6s");
        await LineAsync(skv);

        Signals.Send(skv.Id, Signals.Stop);
        try
        {
            Assert.Equal("ended", await LineAsync(skv));
        }
        finally
        {
            Signals.Send(skv.Id, Signals.Continue);
        }

        Assert.Equal((14, ""), await EndAsync(skv));
    }

    [SkippableFact]
    public async Task The_command_ends_and_the_lock_is_released_when_its_guard_is_killed()
    {
        using var skv = Start(Family);
        var guard = int.Parse(await LineAsync(skv), CultureInfo.InvariantCulture);

        Signals.Send(guard, Signals.Kill);

        Assert.Equal((137, ""), await EndAsync(skv));
        Assert.Equal("free\n", (await _skv.RunAsync("lock", "nightly")).Output);
    }

    [SkippableFact]
    public async Task An_interrupt_of_skv_alone_reaches_the_command_and_the_program_that_it_waits_for()
    {
        using var skv = Start("trap 'echo interrupted; exit 7' INT; sh -c 'echo begins; exec sleep 60'");
        await LineAsync(skv);

        Signals.Send(skv.Id, Signals.Interrupt);

        Assert.Equal((7, "interrupted\n"), await EndAsync(skv));
        Assert.Equal("free\n", (await _skv.RunAsync("lock", "nightly")).Output);
    }

    /// <summary>skv passes signals on in order, so a second SIGINT would come before the SIGHUP.</summary>
    [SkippableFact]
    public async Task An_interrupt_of_the_whole_process_group_reaches_the_command_once()
    {
        using var skv = Start(
            "trap 'echo interrupted' INT; trap 'exit 7' HUP; sleep 60 & echo begins; for i in 1 2 3 4; do wait; done");
        await LineAsync(skv);

        Signals.Send(-skv.Id, Signals.Interrupt);
        Assert.Equal("interrupted", await LineAsync(skv));
        Signals.Send(skv.Id, signal: 1);

        Assert.Equal((7, ""), await EndAsync(skv));
    }

    /// <summary>skv handles the two signals on different threads, which meet in only a few of the rounds.</summary>
    [SkippableFact, Trait("Category", "Long")]
    public async Task Two_signals_at_once_are_passed_on_and_do_not_end_the_command()
    {
        for (var round = 0; round < 40; round++)
        {
            using var skv = Start(
                "trap : INT; trap 'exit 7' HUP; sleep 0.15; echo begins; while :; do sleep 0.05; done");
            await LineAsync(skv);

            Signals.Send(-skv.Id, Signals.Interrupt);
            Signals.Send(skv.Id, signal: 1);

            Assert.Equal((7, ""), await EndAsync(skv));
        }
    }

    [SkippableFact]
    public async Task A_command_that_ends_by_itself_may_leave_a_daemon_running()
    {
        var ended = await _skv.BashAsync(
            "mkfifo go; skv lock nightly -- sh -c '(timeout 20 cat go; echo alive) &' && timeout 20 sh -c ': > go'");

        Assert.Equal((0, "alive\n", ""), ended);
    }

    [SkippableFact]
    public async Task A_job_that_the_shell_started_before_it_became_skv_is_left_alone()
    {
        var ended = await _skv.BashAsync(
            $"mkfifo go; ( (timeout 20 cat go; echo alive) & exec {SkvProcess.Program} lock n -- sh -c 'kill -9 $$'); "
            + "echo $?; timeout 20 sh -c ': > go'");

        Assert.Equal((0, "137\nalive\n", ""), ended);
    }

    [SkippableFact]
    public async Task Orphans_of_a_running_command_do_not_stay_as_zombies()
    {
        using var skv = Start("orphan=$(sleep 0.1 & echo $!); while test -e /proc/$orphan; do sleep 0.05; done");

        Assert.Equal((0, ""), await EndAsync(skv));
    }

    private static async Task<string> LineAsync(Process skv) =>
        await skv.StandardOutput.ReadLineAsync().WaitAsync(Soon)
        ?? throw new EndOfStreamException("skv printed no line");

    private static async Task<(int Code, string Output)> EndAsync(Process skv)
    {
        var output = await skv.StandardOutput.ReadToEndAsync().WaitAsync(Soon);
        await skv.WaitForExitAsync().WaitAsync(Soon);
        return (skv.ExitCode, output);
    }

    private Process Start(string script, string lasts = "9s") =>
        _skv.StartAsJob("lock", "nightly", "--for", lasts, "--", "sh", "-c", script);
}
