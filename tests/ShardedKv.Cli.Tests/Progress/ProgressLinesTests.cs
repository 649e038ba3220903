using ShardedKv.Cli.Progress;

namespace ShardedKv.Cli.Tests.Progress;

/// <summary>What a log or a pipe gets instead of a bar.</summary>
public sealed class ProgressLinesTests
{
    private readonly StringWriter _console = new();
    private readonly Clock _clock = new();

    [Fact]
    public async Task A_line_comes_every_two_seconds_at_most_and_one_at_the_end()
    {
        await new ProgressLines(_console, _clock).RunAsync("restoring", 1000, "rows", async meter =>
        {
            for (var second = 1; second <= 5; second++)
            {
                _clock.Seconds = second;
                meter.Add(200);
            }

            await Task.Yield();
        });

        Assert.Equal(
            [
                "restoring: 400 of 1000 rows, about 3 s left (200 rows/s)",
                "restoring: 800 of 1000 rows, about 1 s left (200 rows/s)",
                "restoring: 1000 of 1000 rows (200 rows/s)",
            ],
            Lines());
    }

    [Fact]
    public async Task Work_of_an_unknown_size_shows_what_was_done()
    {
        await new ProgressLines(_console, _clock).RunAsync("storing", 0, "rows", meter =>
        {
            _clock.Seconds = 1;
            meter.Add(200);
            return Task.CompletedTask;
        });

        Assert.Equal(["storing: 200 rows (200 rows/s)"], Lines());
    }

    [Fact]
    public async Task Work_that_waits_does_not_say_that_there_is_nothing_to_do()
    {
        await new ProgressLines(_console, _clock).RunAsync("working", 0, "rows", meter =>
        {
            _clock.Seconds = 2;
            meter.Add(0);
            return Task.CompletedTask;
        });

        Assert.Equal(["working: nothing yet", "working: nothing to do"], Lines());
    }

    [Fact]
    public async Task Work_that_fails_shows_no_end()
    {
        await Assert.ThrowsAsync<IOException>(() => new ProgressLines(_console, _clock).RunAsync(
            "backing up", 16, "shards", _ => throw new IOException("no room")));

        Assert.Empty(Lines());
    }

    private string[] Lines() => _console.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
