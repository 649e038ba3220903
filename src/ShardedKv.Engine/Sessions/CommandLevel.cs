using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Sessions;

/// <summary>Computes the feature level that a request or command needs, and reads and writes that level in a command's
/// bytes.</summary>
internal static class CommandLevel
{
    /// <summary>The level's field in GroupCommandMessage and MetaCommandMessage. If it is absent, the level is the
    /// first.</summary>
    private const int Field = 15;

    /// <summary>Returns the level that the cluster must have reached before the request may be sent.</summary>
    public static int Of(KvRequest request)
    {
        var operands = request.Operands;
        var level = Math.Max(request.Type.FeatureLevel, request switch
        {
            { NeededLevel: > 0 and var own } => own,
            { IsWrite: true } when ReservedKeys.Contains(request.Key.Span) => FeatureLevels.Objects,
            { Holding: not null } => FeatureLevels.Locks,
            _ when operands.ExpiresAfter is not null => FeatureLevels.Expiry,
            _ when operands.Condition is IfPresent => FeatureLevels.ConditionalDeletes,
            KvWrite { Id: not null } => FeatureLevels.RequestIds,
            { ReadAt: ReadTier.SessionTier } => FeatureLevels.SessionReads,
            _ => FeatureLevels.First,
        });
        return request.Type.IsOperation ? level : WithParts(request, level);
    }

    private static int WithParts(KvRequest request, int level)
    {
        var partsCountWhole = PartsCountWhole(request.Type, request.Holding);
        foreach (var part in request.Parts)
        {
            level = Math.Max(level, partsCountWhole ? Of(part) : Math.Max(part.Type.FeatureLevel, part.NeededLevel));
        }

        return level;
    }

    public static int Of(Command command) => Math.Max(
        Math.Max(Of(command.Request), Of(command.Stamp.Digest, command.Stamp.Name)),
        Math.Max(Of(command.TokenCheck, command.After, command.Writer), command.Level));

    public static int Of(in CommandView write) =>
        Math.Max(
            Math.Max(Of(write.Request), Of(write.Digest, write.Name)), Of(write.TokenCheck, write.After, write.Writer));

    private static int Of(TokenCheck check, long after, Guid? writer) =>
        writer is not null ? FeatureLevels.Failover
        : after != 0 ? FeatureLevels.OrderedWrites
        : check == TokenCheck.Trusted ? FeatureLevels.First
        : FeatureLevels.CheckedTokens;

    /// <summary>Returns the level that these fields of a session stamp need.</summary>
    public static int Of(RequestDigest? digest, SessionId? name) =>
        name is not null ? FeatureLevels.WriteNumbers
        : digest is not null ? FeatureLevels.RequestIds
        : FeatureLevels.First;

    private static int Of(in RequestView request)
    {
        var level = Math.Max(request.Type.FeatureLevel, request switch
        {
            { Label: not null } => FeatureLevels.Operators,
            { Step.Joined.Count: > 0 } => FeatureLevels.Lookups,
            _ when ReservedKeys.Contains(request.Key.Span) => FeatureLevels.Objects,
            { Holding: not null } => FeatureLevels.Locks,
            { ExpiresAfter: not 0 } => FeatureLevels.Expiry,
            { Condition.Kind: ConditionKind.Present } => FeatureLevels.ConditionalDeletes,
            _ => FeatureLevels.First,
        });
        return request.Type.Subject == Subject.Operations ? WithParts(request, level) : level;
    }

    private static int WithParts(in RequestView request, int level)
    {
        var partsCountWhole = PartsCountWhole(request.Type, request.Holding);
        foreach (var part in LoggedFootprint.PartsOf(request))
        {
            level = Math.Max(level, partsCountWhole ? Of(part) : part.Type.FeatureLevel);
        }

        return level;
    }

    /// <summary>In a transaction or a fenced batch only the types of the parts count. Entries in stored logs name their
    /// levels by this rule, and a stricter one would refuse them.</summary>
    private static bool PartsCountWhole(RequestType type, LockToken? holding) =>
        !type.Has(RequestTraits.LevelByPartTypes) && holding is null;

    public static int SizeOf(int level) => level == FeatureLevels.First ? 0 : WireWriter.SizeOfNumber(level);

    public static void Write(ref WireWriter writer, int level) =>
        writer.Number(Field, level == FeatureLevels.First ? 0 : level);

    /// <summary>Reads the level from an encoded command. Malformed bytes and unknown levels yield the first level. Such
    /// a command is refused when it is applied, whereas an entry header with an unknown level would stop all
    /// replicas.</summary>
    public static int Of(ReadOnlyMemory<byte> command)
    {
        try
        {
            var reader = new WireReader(command);
            var level = reader.TrySeek(Field, out var type) ? reader.ReadNumber(type) : FeatureLevels.First;
            return level is >= FeatureLevels.First and <= FeatureLevels.Known ? (int)level : FeatureLevels.First;
        }
        catch (CoreFormatException)
        {
            return FeatureLevels.First;
        }
    }
}
