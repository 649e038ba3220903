using System.Collections.Concurrent;
using ShardedKv.Node.Security.Authentication;

namespace ShardedKv.Node.Tests.Security;

public sealed class PasswordChecksTests
{
    private readonly Clock _clock = new();
    private readonly ConcurrentQueue<string> _hashed = [];
    private readonly ManualResetEventSlim _mayHash = new(true);
    private readonly PasswordChecks _checks;

    public PasswordChecksTests() => _checks = new(new HashQueue(_clock), Verify, _clock);

    [Fact]
    public async Task A_right_password_is_hashed_once_for_all_its_requests()
    {
        _mayHash.Reset();
        Task<bool>[] together = [.. Enumerable.Range(0, 100).Select(_ => Check("right")!)];
        _mayHash.Set();

        Assert.All(await Task.WhenAll(together), Assert.True);
        Assert.True(await Check("right")!);
        Assert.Equal(["right"], _hashed);
    }

    [Fact]
    public async Task The_pause_after_wrong_passwords_doubles_up_to_a_minute_and_spares_other_clients()
    {
        await Check("right")!;
        var pauses = new List<double>();
        for (var attempt = 1; attempt <= 12; attempt++)
        {
            Assert.False(await Check($"wrong {attempt}")!);
            if (attempt >= PasswordChecks.FreeFailures)
            {
                Assert.Null(_checks.TryCheck("ann", "right", "right", "here", out var pause));
                Assert.True(await Check("right", client: "elsewhere")!);
                pauses.Add(pause.TotalSeconds);
                _clock.Now += pause;
            }
        }

        Assert.Equal([1, 2, 4, 8, 16, 32, 60, 60], pauses);
        Assert.True(await Check("right")!);
    }

    [Fact]
    public async Task A_client_that_tries_many_names_does_not_hold_up_another()
    {
        _mayHash.Reset();
        var flood = Enumerable.Range(0, 100).Select(name => Check("wrong", $"{name}")).OfType<Task<bool>>().ToArray();
        var other = Check("right", client: "elsewhere")!;
        _mayHash.Set();

        await Task.WhenAll([.. flood, other]);

        Assert.InRange(flood.Length, HashQueue.WaitingPerClientMax, HashQueue.WaitingPerClientMax + 1);
        Assert.InRange(_hashed.ToList().IndexOf("right"), 1, 2);
    }

    private Task<bool>? Check(string password, string name = "ann", string client = "here") =>
        _checks.TryCheck(name, password, "right", client, out _);

    private bool Verify(string? hash, string password)
    {
        _mayHash.Wait();
        _hashed.Enqueue(password);
        return hash == password;
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
