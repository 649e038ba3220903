using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Encodes and loads the rows that describe a data group itself. One row holds its configuration, limits and
/// recovery mark. The log time has a row of its own, because it changes with every entry.</summary>
internal static class GroupRecord
{
    public static byte[] Encode(GroupId group, ApplyConfiguration applied, RecoveryMark recovery) => new GroupRow
    {
        Format = 1,
        Group = group.Value,
        Configuration = Messages.Write(applied.Configuration),
        Limits = Messages.Write(applied.Limits),
        HaltedBy = recovery.HaltedBy,
        ResumedBy = recovery.ResumedBy,
        RolledBack = recovery.IsRolledBack,
    }.ToByteArray();

    public static RecoveryMark LoadRecovery(IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.Group, out var bytes) && Messages.Parse(GroupRow.Parser, bytes) is var row
            ? new RecoveryMark(row.HaltedBy, row.ResumedBy, row.RolledBack)
            : default;

    /// <returns>The configuration that the group applied last, or the empty one if it has applied none.</returns>
    /// <exception cref="CoreFormatException">The store belongs to another group, or has an unknown format.</exception>
    public static ApplyConfiguration Load(GroupId group, IStoreSnapshot snapshot)
    {
        if (!snapshot.TryGet(StoreKeys.Group, out var bytes))
        {
            return new ApplyConfiguration(Configuration.Empty, new StoreLimits());
        }

        var row = Messages.Parse(GroupRow.Parser, bytes);
        Messages.CheckFormat(row.Format, "a group's record");
        return row.Group == group.Value
            ? new ApplyConfiguration(Messages.Read(row.Configuration), Messages.Read(row.Limits))
            : throw new CoreFormatException($"the store belongs to g{row.Group}, not to {group}");
    }

    /// <summary>Writes a LogTimeRow by hand, so that applying a log entry allocates no message object.</summary>
    public static byte[] EncodeLogTime(LogTime logTime)
    {
        var bytes = new byte[WireWriter.SizeOfNumber(1) + WireWriter.SizeOfNumber(logTime.UnixMilliseconds)];
        var writer = new WireWriter(bytes);
        writer.Number(1, 1);
        writer.Number(2, logTime.UnixMilliseconds);
        return bytes;
    }

    public static LogTime LoadLogTime(IStoreSnapshot snapshot)
    {
        if (!snapshot.TryGet(StoreKeys.LogTime, out var bytes))
        {
            return default;
        }

        var row = Messages.Parse(LogTimeRow.Parser, bytes);
        Messages.CheckFormat(row.Format, "the log time's record");
        return new LogTime(row.LogTimeMs);
    }
}
