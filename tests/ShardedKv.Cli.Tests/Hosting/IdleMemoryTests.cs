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
    public void The_next_collection_waits_until_the_node_was_busy_and_its_heap_has_grown()
    {
        var memory = new IdleMemory();

        memory.Collected(Large);

        Assert.False(memory.IsDue(allocated: 0, 2 * Large));
        Assert.False(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, 2 * Large));
        Assert.False(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, Large + IdleMemory.GainMin - 1));
        Assert.True(memory.IsDue(allocated: IdleMemory.IdleAllocationMax, Large + IdleMemory.GainMin));
    }
}
