using Microsoft.Data.Sqlite;
using Npgsql;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Replicas;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Tests.Replicas;

/// <summary>What a failure of the disk makes of a replica.</summary>
public sealed class LifeEndTests
{
    [Fact]
    public void A_journals_failures_say_what_ended_the_life()
    {
        Assert.Equal(StopCause.JournalRefused, JournalFailures.StopReasonOf(new SqliteException("full", 13, 13)));
        Assert.Equal(StopCause.JournalRefused, JournalFailures.StopReasonOf(new SqliteException("write", 10, 778)));
        Assert.Equal(StopCause.JournalNotSynced, JournalFailures.StopReasonOf(new SqliteException("sync", 10, 1034)));
        Assert.Equal(StopCause.JournalDamaged, JournalFailures.StopReasonOf(new SqliteException("corrupt", 11, 11)));
        Assert.Equal(StopCause.JournalDamaged, JournalFailures.StopReasonOf(new ReplayException("a gap")));
        Assert.Equal(StopCause.StoreBehind,
            JournalFailures.StopReasonOf(new ReplayException("behind") { StoreIsBehind = true }));
        Assert.Equal(StopCause.Broken, JournalFailures.StopReasonOf(new InvariantException("broken")));
        Assert.Equal(StopCause.JournalRefused, JournalFailures.StopReasonOf(new TimeoutException()));
    }

    [Fact]
    public void Only_a_failure_that_does_not_explain_itself_is_logged_with_its_stack_trace()
    {
        Assert.True(JournalFailures.IsExpectedFailure(new SqliteException("database or disk is full", 13, 13)));
        Assert.True(JournalFailures.IsExpectedFailure(new NpgsqlException("Failed to connect")));
        Assert.False(JournalFailures.IsExpectedFailure(new InvalidOperationException()));
    }

    [Fact]
    public void The_cause_counts_however_deep_it_lies() => Assert.Equal(
        StopCause.JournalNotSynced,
        JournalFailures.StopReasonOf(new InvalidOperationException(
            "outer", new AggregateException(new SqliteException("no transaction to roll back", 1, 1), new SqliteException("sync", 10, 1034)))));

    [Fact]
    public void A_stores_failures_say_what_ended_the_life()
    {
        Assert.Equal(StopCause.StoreDamaged, StoreFailures.EndOf(new StoreException(StoreFailure.Corrupt, "store.db", "damage")));
        Assert.Equal(StopCause.StoreUnknown, StoreFailures.EndOf(new CoreFormatException("no row")));
        Assert.Equal(StopCause.StoreUnknown, StoreFailures.EndOf(new StoreException(StoreFailure.UnknownFormat, "store.db", "format 9")));
        Assert.Equal(
            StopCause.StoreRefused, StoreFailures.EndOf(new StoreException(StoreFailure.DiskFull, "store.db", "full")));
        Assert.Equal(StopCause.Broken, StoreFailures.EndOf(new InvalidOperationException()));
    }
}
