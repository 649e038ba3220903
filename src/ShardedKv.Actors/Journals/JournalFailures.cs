using System.Data.Common;
using Akka.Pattern;
using Microsoft.Data.Sqlite;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Life;
using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Journals;

/// <summary>What a journal plugin's exception says of the life that it ends.</summary>
internal static class JournalFailures
{
    // SQLITE_IOERR_FSYNC and SQLITE_IOERR_DIR_FSYNC.
    private const int FileNotSynced = 1034;
    private const int DirectoryNotSynced = 1290;

    // SQLITE_NOMEM.
    private const int NoMemory = 7;

    // SQLITE_CORRUPT and SQLITE_NOTADB.
    private const int Corrupt = 11;
    private const int NotADatabase = 26;

    /// <summary>Why a write or a recovery ended the life: what could not be read now may be readable later, what does not fit together will not.</summary>
    /// <remarks>A failed sync and damage go before a shortage that is named beside them.</remarks>
    public static LifeEnd EndOf(Exception cause) =>
        KnownEndOf(cause) ?? (IsShortage(cause) ? LifeEnd.ResourceShortage : LifeEnd.JournalRefused);

    /// <summary>A disk or a server refused, and the message says it: a stack trace from each of a node's replicas would only hide it.</summary>
    public static bool IsRefusal(Exception cause) => cause is DbException or LogException or TimeoutException or OpenCircuitException;

    private static bool IsShortage(Exception cause) =>
        ResourceShortage.IsCauseOf(cause) || cause.GetBaseException() is SqliteException { SqliteErrorCode: NoMemory };

    // Of several causes the first that says something: a failed sync may come with the failure of the rollback behind it.
    private static LifeEnd? KnownEndOf(Exception? cause) => cause switch
    {
        null => null,
        SqliteException { SqliteExtendedErrorCode: FileNotSynced or DirectoryNotSynced } => LifeEnd.JournalNotSynced,
        LogException { Failure: LogFailure.SyncFailed } => LifeEnd.JournalNotSynced,
        LogException { Failure: LogFailure.Damaged or LogFailure.UnknownFormat } => LifeEnd.JournalDamaged,
        RecoveryException { StoreIsBehind: true } => LifeEnd.StoreBehind,
        SqliteException { SqliteErrorCode: Corrupt or NotADatabase } => LifeEnd.JournalDamaged,
        RecoveryException or CoreFormatException or MessageFormatException => LifeEnd.JournalDamaged,
        InvariantException => LifeEnd.Broken,
        AggregateException all => all.InnerExceptions.Select(KnownEndOf).FirstOrDefault(static end => end is not null),
        _ => KnownEndOf(cause.InnerException),
    };
}
