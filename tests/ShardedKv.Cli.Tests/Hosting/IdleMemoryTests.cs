using ShardedKv.Cli.Hosting;

namespace ShardedKv.Cli.Tests.Hosting;

public sealed class IdleMemoryTests
{
    private const long Large = 4 * IdleMemory.GainMin;

    [Fact]
    public void Memory_is_returned_only_after_an_interval_with_few_allocations()
    {
        var memory = new IdleMemory();

        Assert.False(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, Large));
        Assert.False(memory.IsDue(allocated: 2 * IdleMemory.IdleAllocationMax, Large));
        Assert.True(memory.IsDue(allocated: (2 * IdleMemory.IdleAllocationMax) + 1, Large));
    }

    [Fact]
    public void The_next_collection_waits_until_the_heap_has_grown()
    {
        var memory = new IdleMemory();

        memory.Collected(Large);

        Assert.False(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, Large));
        Assert.False(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, Large + IdleMemory.GainMin - 1));
        Assert.True(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, Large + IdleMemory.GainMin));
    }

    [Fact]
    public void A_node_that_stays_idle_is_paused_less_and_less_often()
    {
        var memory = new IdleMemory();
        List<int> collections = [];

        foreach (var interval in Enumerable.Range(1, 520).Where(_ => memory.IsDue(allocated: 0, Large)))
        {
            collections.Add(interval);
            memory.Collected(committed: 0);
        }

        Assert.Equal([1, 3, 7, 15, 31, 63, 127, 255, 383, 511], collections);
    }
}
