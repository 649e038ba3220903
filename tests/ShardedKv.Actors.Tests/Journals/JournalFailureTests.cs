using ShardedKv.Actors.Journals;
using ShardedKv.Engine.Drivers;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Tests.Journals;

/// <summary>What the segmented log's failures say of the life that they end, as the plugin gives them: wrapped, or as what stopped it
/// earlier.</summary>
public sealed class JournalFailureTests
{
    [Theory]
    [InlineData(LogFailure.SyncFailed, StopCause.JournalNotSynced)]
    [InlineData(LogFailure.Damaged, StopCause.JournalDamaged)]
    [InlineData(LogFailure.UnknownFormat, StopCause.JournalDamaged)]
    [InlineData(LogFailure.InputOutput, StopCause.JournalRefused)]
    [InlineData(LogFailure.DiskFull, StopCause.JournalRefused)]
    internal void A_failure_of_the_log_ends_a_life_by_what_it_was(LogFailure failure, StopCause expected)
    {
        var cause = new LogException(failure, "log", "detail", "remedy");

        Assert.Equal(expected, JournalFailures.StopReasonOf(cause));
        Assert.Equal(expected,
            JournalFailures.StopReasonOf(new InvalidOperationException("The segmented log did not start", cause)));
        Assert.Equal(expected,
            JournalFailures.StopReasonOf(new LogException(LogFailure.Stopped, "log", "detail", "remedy", cause)));
    }
}
