using System.Net.Sockets;
using Microsoft.Data.Sqlite;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Replicas;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Storage;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Tests.Replicas;

/// <summary>Which failures count as a shortage, after which a replica is restarted.</summary>
public sealed class ShortageEndTests
{
    private static readonly IOException NoDescriptor = new("Too many open files", 24);

    [Fact]
    public void A_shortage_is_recognized_however_it_is_wrapped() => Assert.All<Exception>(
        [
            NoDescriptor,
            new IOException("Too many open files in system", 23),
            new IOException("Cannot allocate memory", 12),
            new InsufficientMemoryException(),
            new SocketException((int)SocketError.TooManyOpenSockets),
            new FileNotFoundException("Could not load", "Microsoft.Data.Sqlite, Version=10.0.0.0, Culture=neutral"),
            new TypeInitializationException("T", new DllNotFoundException()),
            new TaskSchedulerException(new InsufficientMemoryException()),
            new AggregateException(new TimeoutException(), NoDescriptor),
            new StoreException(StoreFailure.Unexpected, "store.db", "the flush failed", NoDescriptor),
            new LogException(LogFailure.Stopped, "log", "the writer ended", "", new InsufficientMemoryException()),
        ],
        failure => Assert.Equal(
            (StopCause.ResourceShortage, StopCause.ResourceShortage),
            (JournalFailures.StopReasonOf(failure), StoreFailures.EndOf(failure))));

    [Fact]
    public void A_failed_sync_and_damage_are_no_shortage_even_if_one_caused_them()
    {
        Assert.Equal(StopCause.JournalNotSynced, JournalFailures.StopReasonOf(Log(LogFailure.SyncFailed)));
        Assert.Equal(StopCause.JournalDamaged, JournalFailures.StopReasonOf(Log(LogFailure.Damaged)));
        Assert.Equal(
            StopCause.StoreDamaged, StoreFailures.EndOf(new StoreException(StoreFailure.Corrupt, "", "", NoDescriptor)));
        Assert.Equal(StopCause.Broken, StoreFailures.EndOf(new FileNotFoundException("gone", "/data/store.db")));
        Assert.Equal(
            StopCause.ResourceShortage, JournalFailures.StopReasonOf(new SqliteException("out of memory", 7, 7)));

        static LogException Log(LogFailure failure) => new(failure, "log", "detail", "remedy", NoDescriptor);
    }

    [Fact]
    public void Only_an_exception_that_is_neither_a_shortage_nor_a_broken_invariant_is_unexpected()
    {
        Assert.Equal((StopCause.ResourceShortage, false), Thrown(NoDescriptor));
        Assert.Equal((StopCause.Broken, false), Thrown(new InvariantException("broken")));
        Assert.Equal((StopCause.Broken, true), Thrown(new InvalidCastException()));

        static (StopCause, bool) Thrown(Exception failure) =>
            StoreFailures.Thrown(new GroupId(1), new ReplicaId(1), failure) is var end ? (end.End, end.IsUnexpected) : default;
    }
}
