using ShardedKv.Core.Requests;
using ShardedKv.Engine.Life;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Life.LifeUnderTest;

namespace ShardedKv.Engine.Tests.Life;

/// <summary>Commands that wait for more while others are being committed.</summary>
public sealed class DiscoveryBootstrapTests
{
    private readonly ReplicaLife _life = Leader(new LifeOptions { GathersCommands = true });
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

        Acknowledge(_life, Second, _life.Status.LastLog.Index.Value);

        Assert.Equal([2], Entries());
    }

    [Fact]
    public void Nor_longer_than_for_the_next_tick()
    {
        Submit(5);
        Assert.Empty(Submit(1));

        _life.Tick(new MonotonicTime(5_000), new LogTime(5_000));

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
        _life.BeginBatch();
        for (var left = commands; left > 0; left--)
        {
            _life.Submit(new ProposalTag(++_tags), new byte[bytes]);
        }

        _life.EndBatch();
        return Entries();
    }

    /// <returns>The number of commands in each entry that was written. The journal confirms them at once.</returns>
    private List<int> Entries()
    {
        List<int> sizes = [];
        while (_life.TryNextEffect(out var effect))
        {
            if (effect is WriteJournal write)
            {
                sizes.AddRange(write.Event.Entries.Select(entry => Commands(entry).Count()));
                _life.JournalWritten(write.Token);
            }
        }

        return sizes;
    }
}
