using Akka.Dispatch;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Tests.Threads;

/// <summary>Links and replicas do not wait for a thread that the region keeps.</summary>
public sealed class ReserveThreadTests
{
    [Fact]
    public void Turns_that_wait_behind_a_long_one_are_taken_over_and_run_once()
    {
        var replica = new BackupTicks(TimeSpan.FromHours(1), () => { });
        using var runs = new CountdownEvent(2);
        try
        {
            using var stretch = RequestThreads.Begin();
            RequestThreads.Run(new ActionRunnable(() => runs.Signal()));
            using var turn = RequestThreads.BeginLongTurn();
            RequestThreads.Run(new ActionRunnable(() => runs.Signal()));

            // A third signal would throw when the stretch ends.
            Assert.True(runs.Wait(TimeSpan.FromSeconds(20)));
        }
        finally
        {
            replica.Stop();
        }
    }
}
