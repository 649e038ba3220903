using System.Data.Common;
using Akka.Pattern;
using Microsoft.Data.Sqlite;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Journals;

/// <summary>Classifies the exceptions of journal plugins, to decide why a replica has to stop.</summary>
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

    /// <summary>
    /// Returns the reason with which a replica stops after a failed write or recovery. It separates transient failures,
    /// which a restart may overcome, from damaged or inconsistent data.
    /// </summary>
    /// <remarks>
    /// If the exception has several causes, a failed sync or damage takes precedence over a resource shortage.
    /// </remarks>
    public static StopCause StopReasonOf(Exception cause) =>
        KnownStopReasonOf(cause) ?? (IsShortage(cause) ? StopCause.ResourceShortage : StopCause.JournalRefused);

    /// <summary>
    /// Whether this is an expected failure of the disk or database, which its message explains. A stack trace from each
    /// of the node's replicas would only bury that message.
    /// </summary>
    public static bool IsExpectedFailure(Exception cause) =>
        cause is DbException or LogException or TimeoutException or OpenCircuitException;

    private static bool IsShortage(Exception cause) =>
        ResourceShortage.IsCauseOf(cause) || cause.GetBaseException() is SqliteException { SqliteErrorCode: NoMemory };

    // The first recognized cause wins, because a failed sync may be reported together with the failed rollback that
    // followed it.
    private static StopCause? KnownStopReasonOf(Exception? cause) => cause switch
    {
        null => null,
        SqliteException { SqliteExtendedErrorCode: FileNotSynced or DirectoryNotSynced } => StopCause.JournalNotSynced,
        LogException { Failure: LogFailure.SyncFailed } => StopCause.JournalNotSynced,
        LogException { Failure: LogFailure.Damaged or LogFailure.UnknownFormat } => StopCause.JournalDamaged,
        ReplayException { StoreIsBehind: true } => StopCause.StoreBehind,
        SqliteException { SqliteErrorCode: Corrupt or NotADatabase } => StopCause.JournalDamaged,
        ReplayException or CoreFormatException or MessageFormatException => StopCause.JournalDamaged,
        InvariantException => StopCause.Broken,
        AggregateException all =>
            all.InnerExceptions.Select(KnownStopReasonOf).FirstOrDefault(static end => end is not null),
        _ => KnownStopReasonOf(cause.InnerException),
    };
}
