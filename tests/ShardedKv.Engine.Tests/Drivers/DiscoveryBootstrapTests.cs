using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>Commands that wait for more while others are being committed.</summary>
public sealed class DiscoveryBootstrapTests
{
    private readonly RaftDriver _driver = Leader(new DriverOptions { GathersCommands = true });
    private long _tags;

    [Fact]
    public void Commands_wait_until_they_are_as_many_as_those_being_committed()
    {
        Assert.Equal([1], Submit(1));
        Assert.Equal([1], Submit(1));
        Assert.Empty(Submit(1));
        Assert.Equal([2], Submit(1));
    }

    [Fact]
    public void They_wait_no_longer_than_for_the_commit()
    {
        Assert.Equal([5], Submit(5));
        Assert.Empty(Submit(2));

        Acknowledge(_driver, Second, _driver.Status.LastLog.Index.Value);

        Assert.Equal([2], Entries());
    }

    [Fact]
    public void Nor_longer_than_for_the_next_tick()
    {
        Submit(5);
        Assert.Empty(Submit(1));

        _driver.Tick(new MonotonicTime(5_000), new LogTime(5_000));

        Assert.Equal([1], Entries());
        Assert.Empty(Submit(1));
    }

    [Fact]
    public void A_large_command_does_not_wait()
    {
        Submit(5);

        Assert.Equal([1], Submit(1, bytes: 100_000));
    }

    private List<int> Submit(int commands, int bytes = 1)
    {
        _driver.BeginBatch();
        for (var left = commands; left > 0; left--)
        {
            _driver.Submit(new ProposalTag(++_tags), new byte[bytes]);
        }

        _driver.EndBatch();
        return Entries();
    }

    /// <returns>The number of commands in each entry that was written. The journal confirms them at once.</returns>
    private List<int> Entries()
    {
        List<int> sizes = [];
        while (_driver.TryNextEffect(out var effect))
        {
            if (effect is WriteJournal write)
            {
                sizes.AddRange(write.Event.Entries.Select(entry => Commands(entry).Count()));
                _driver.JournalWritten(write.Token);
            }
        }

        return sizes;
    }
}
