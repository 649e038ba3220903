using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Groups;

/// <summary>Lists the kinds of commands that a data group's log can contain.</summary>
internal enum GroupCommandKind
{
    Write,
    Configuration,
    Restore,
    HandOff,
    RemoveExpired,
    KeepChanges,
    TrimChanges,
    Halt,
    Resume,
    SweepIndexRows,
}

/// <summary>One decoded command of a data group's log. A client's write stays a view of the entry's bytes, so no
/// request object is allocated for it.</summary>
/// <remarks>Only the property that belongs to <see cref="Kind"/> is valid.</remarks>
internal readonly struct GroupCommand
{
    private readonly object? payload;

    private GroupCommand(GroupCommandKind kind, in CommandView write, object? payload)
    {
        Kind = kind;
        Write = write;
        this.payload = payload;
    }

    public GroupCommandKind Kind { get; }

    public CommandView Write { get; }

    public ApplyConfiguration? Configuration => payload as ApplyConfiguration;

    public Restore Restore => (Restore)payload!;

    public HandOffCommand? HandOff => payload as HandOffCommand;

    public RemoveExpired? Expired => payload as RemoveExpired;

    public KeepChanges Keep => (KeepChanges)payload!;

    public HaltGroup Halt => (HaltGroup)payload!;

    public ResumeGroup Resume => (ResumeGroup)payload!;

    public long RowsToSweep => (long)payload!;

    /// <summary>Encodes a request that is a command of its own, and needs no session.</summary>
    /// <returns>Null for all other requests.</returns>
    public static byte[]? EncodeWithoutSession(KvRequest request, int clusterLevel) => request switch
    {
        Restore restore => GroupCommandCodec.Encode(restore, clusterLevel),
        KeepChanges keep => keep.Encode(),
        _ => null,
    };

    /// <param name="level">The feature level of the command's entry. A command that needs a higher level is treated as
    /// invalid, because a replica that is too old to know it would treat it so.</param>
    /// <returns>False if the bytes are not a valid command.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, int level, out GroupCommand command)
    {
        CommandView write = default;
        GroupCommandKind? kind = null;
        object? payload = null;
        command = default;
        try
        {
            var reader = new WireReader(bytes);
            while (reader.TryReadTag(out var field, out var type))
            {
                switch (field)
                {
                    case 1:
                        reader.ReadFormat(type);
                        break;
                    case CommandCodec.KvField:
                        write = CommandView.Of(reader.ReadBytes(type));
                        kind ??= GroupCommandKind.Write;
                        break;
                    case GroupCommandCodec.ApplyConfigurationField:
                        payload = GroupCommandCodec.ReadApplyConfiguration(reader.ReadBytes(type));
                        kind = GroupCommandKind.Configuration;
                        break;
                    case GroupCommandCodec.RestoreField when level >= FeatureLevels.Restores:
                        var bytesMax = level >= FeatureLevels.BulkRestores ? Restore.BulkBytesMax : Restore.BytesMax;
                        payload = RestoreCodec.Decode(reader.ReadBytes(type), bytesMax);
                        kind = GroupCommandKind.Restore;
                        break;
                    case HandOffCommandCodec.Field when level >= FeatureLevels.HandOff:
                        payload = HandOffCommandCodec.Decode(reader.ReadBytes(type));
                        kind = GroupCommandKind.HandOff;
                        break;
                    case RemoveExpired.Field when level >= FeatureLevels.Expiry:
                        payload = RemoveExpired.Decode(reader.ReadBytes(type));
                        kind = GroupCommandKind.RemoveExpired;
                        break;
                    case KeepChanges.Field when level >= FeatureLevels.Watches:
                        payload = KeepChanges.Decode(reader.ReadBytes(type));
                        kind = GroupCommandKind.KeepChanges;
                        break;
                    case TrimChanges.Field when level >= FeatureLevels.TrimmedChanges:
                        reader.Skip(type);
                        kind = GroupCommandKind.TrimChanges;
                        break;
                    case HaltGroup.Field when level >= FeatureLevels.Recoveries:
                        payload = HaltGroup.Decode(reader.ReadBytes(type));
                        kind = GroupCommandKind.Halt;
                        break;
                    case ResumeGroup.Field when level >= FeatureLevels.Recoveries:
                        payload = ResumeGroup.Decode(reader.ReadBytes(type));
                        kind = GroupCommandKind.Resume;
                        break;
                    case IndexSweep.Field when level >= FeatureLevels.LocalIndexes:
                        payload = reader.ReadNumber(type);
                        kind = GroupCommandKind.SweepIndexRows;
                        break;
                    default:
                        reader.Skip(type);
                        break;
                }
            }
        }
        catch (CoreFormatException)
        {
            return false;
        }

        if (kind is not { } known
            || (known == GroupCommandKind.Write
                && (write.Request.Kind == RequestKind.Get || CommandLevel.Of(write) > level)))
        {
            return false;
        }

        command = new GroupCommand(known, write, payload);
        return true;
    }
}
