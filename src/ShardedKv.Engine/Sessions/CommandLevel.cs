using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Sessions;

/// <summary>The feature level that a request or a command needs, and its field in a command's bytes.</summary>
internal static class CommandLevel
{
    /// <summary>Field of GroupCommandMessage and of MetaCommandMessage; absent: the first level.</summary>
    private const int Field = 15;

    /// <summary>What must be known before it may be sent.</summary>
    public static int Of(KvRequest request) => request switch
    {
        TransactionStep { IsAttempt: true } => FeatureLevels.TransactionAttempts,
        { IsWrite: true } when ReservedKeys.Contains(request.Key.Span) => FeatureLevels.Objects,
        { Holding: not null } or AcquireLock or RenewLock or ReleaseLock or GetLock => FeatureLevels.Locks,
        Batch batch => batch.Operations.Aggregate(FeatureLevels.Batches, (level, operation) => Math.Max(level, Of(operation))),
        PutMany many => many.Puts.Aggregate(FeatureLevels.Batches, (level, put) => Math.Max(level, Of(put))),
        GetMany => FeatureLevels.ManyReads,
        Transaction or TransactionStep or UnfinishedTransaction => FeatureLevels.Transactions,
        Expire => FeatureLevels.Expiry,
        Put or CompareAndSet when ExpiryField.After(request) is not null => FeatureLevels.Expiry,
        Restore { Rows: var rows } when rows.Any(row => row.ExpiresIn is not null) => FeatureLevels.Expiry,
        Increment => FeatureLevels.Counters,
        CompareAndDelete or CompareAndSet { Condition: IfPresent } => FeatureLevels.ConditionalDeletes,
        KvWrite { Id: not null } => FeatureLevels.RequestIds,
        Restore => FeatureLevels.Restores,
        Scan => FeatureLevels.Scans,
        Watch or KeepChanges => FeatureLevels.Watches,
        Get { Tier: ReadTier.SessionTier } => FeatureLevels.SessionReads,
        _ => Of(RequestCodec.KindOf(request)),
    };

    public static int Of(Command command) => Math.Max(
        Math.Max(Of(command.Request), Of(command.Stamp.Digest, command.Stamp.Name)),
        Math.Max(Of(command.TokenCheck), command.Level));

    public static int Of(in CommandView write) =>
        Math.Max(Math.Max(Of(write.Request), Of(write.Digest, write.Name)), Of(write.TokenCheck));

    private static int Of(TokenCheck check) =>
        check == TokenCheck.Trusted ? FeatureLevels.First : FeatureLevels.CheckedTokens;

    /// <summary>Of a stamp.</summary>
    public static int Of(RequestDigest? digest, SessionId? name) =>
        name is not null ? FeatureLevels.WriteNumbers : digest is not null ? FeatureLevels.RequestIds : FeatureLevels.First;

    private static int Of(in RequestView request) => request.Kind switch
    {
        _ when ReservedKeys.Contains(request.Key.Span) => FeatureLevels.Objects,
        var kind when request.Holding is not null || RequestView.IsOfLock(kind) => FeatureLevels.Locks,
        RequestKind.Batch => !BatchCodec.TryRead(request.Value, out var operations) ? FeatureLevels.Batches
            : operations.Aggregate(FeatureLevels.Batches, (level, operation) => Math.Max(level, Of(operation))),
        RequestKind.Transaction => FeatureLevels.Transactions,
        RequestKind.Expire => FeatureLevels.Expiry,
        _ when request.ExpiresAfter != 0 => FeatureLevels.Expiry,
        RequestKind.Increment => FeatureLevels.Counters,
        RequestKind.CompareAndDelete => FeatureLevels.ConditionalDeletes,
        _ => request.Condition.Kind == ConditionKind.Present ? FeatureLevels.ConditionalDeletes : Of(request.Kind),
    };

    public static int Of(RequestKind kind) =>
        kind is RequestKind.CompareAndSet or RequestKind.PutHash ? FeatureLevels.ConditionalWrites : FeatureLevels.First;

    public static int SizeOf(int level) => level == FeatureLevels.First ? 0 : WireWriter.SizeOfNumber(level);

    public static void Write(ref WireWriter writer, int level) => writer.Number(Field, level == FeatureLevels.First ? 0 : level);

    /// <summary>What a command's bytes ask for. Bytes that are no command, and levels that nobody here knows, ask for nothing: they
    /// are refused when they are applied, and a header above what the replicas know would stop them all.</summary>
    public static int Of(ReadOnlyMemory<byte> command)
    {
        try
        {
            var reader = new WireReader(command);
            while (reader.TryReadTag(out var field, out var type))
            {
                if (field == Field)
                {
                    var level = reader.ReadNumber(type);
                    return level is >= FeatureLevels.First and <= FeatureLevels.Known ? (int)level : FeatureLevels.First;
                }

                reader.Skip(type);
            }
        }
        catch (CoreFormatException)
        {
            return FeatureLevels.First;
        }

        return FeatureLevels.First;
    }
}
