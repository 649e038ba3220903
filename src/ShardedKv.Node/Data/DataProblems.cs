using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Security;
using ShardedKv.Persistence;

namespace ShardedKv.Node.Data;

/// <summary>Turns the exceptions of journals, reminders, collections and backups into HTTP problems.</summary>
internal static class DataProblems
{
    /// <returns>Null if the failure is a fault of this program, or the client has gone.</returns>
    public static Problem? Of(Exception failure) => failure switch
    {
        RefusalException refusal => refusal.Problem,
        NoMemoryException => BusyProblems.NoMemory,
        KeyBoundsException => new(ProblemTypes.Malformed, "A name, an ID or a bound is too long."),
        ArgumentException invalid => RefusalException.Malformed(invalid).Problem,
        _ when ReplyOf(failure) is { IsResult: false } reply => ReplyProblems.Of(reply),
        KvConflictException => new(ProblemTypes.Unavailable, failure.Message),
        BackupException { Failure: BackupFailure.Unavailable } => new(ProblemTypes.Unavailable, Sentence(failure)),
        BackupException => new(ProblemTypes.DataRefused, Sentence(failure)),
        InvalidProtocolBufferException or CoreFormatException =>
            new(ProblemTypes.FeatureLevel, $"The stored data cannot be read. {failure.Message}"),
        KvException or KvPersistenceException or ObjectException => new(ProblemTypes.DataRefused, failure.Message),
        _ => null,
    };

    private static KvReply? ReplyOf(Exception failure) => (failure as KvException)?.Reply
        ?? (failure as KvPersistenceException)?.Reply ?? (failure as ObjectException)?.Reply
        ?? (failure as LockException)?.Reply;

    private static string Sentence(Exception failure) =>
        $"The backup cannot be used: {failure.Message.TrimEnd('.')}.";
}
