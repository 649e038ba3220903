using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Tests;

public sealed class ReadBudgetTests
{
    [Fact]
    public async Task Only_a_reader_of_a_large_row_waits_for_a_turn()
    {
        using var budget = new ReadBudget(turns: 1, stallsAfter: TimeSpan.FromHours(1));
        using var stop = new CancellationTokenSource();
        var first = budget.TryTake(stop.Token);

        Assert.Null(budget.TryTake(default));
        var waiting = budget.WaitAsync(default).AsTask();
        Assert.False(waiting.IsCompleted);
        await stop.CancelAsync();
        first!.Dispose();

        using var second = await waiting;
        Assert.Equal((true, null), (second is not null, budget.TryTake(default)));
    }

    [Fact]
    public async Task A_stalled_consumer_holds_up_nobody_for_long()
    {
        using var budget = new ReadBudget(turns: 1, stallsAfter: TimeSpan.FromMilliseconds(50));
        using var stalled = budget.TryTake(default);

        Assert.Null(await budget.WaitAsync(default));
    }
}
