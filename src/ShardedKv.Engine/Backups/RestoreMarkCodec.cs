using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Backups;

/// <summary>Converts the restore mark of a backup header or a hand-off manifest. Null stands for no mark.</summary>
internal static class RestoreMarkCodec
{
    public static RestoreMarkMessage? Write(RestoreMark? mark) => mark is null ? null : new RestoreMarkMessage
    {
        Restore = Ids.Write(mark.Id.Value),
        Base = mark.Base.Value,
        Rows = mark.Rows,
        Parts = mark.Parts,
    };

    /// <exception cref="CoreFormatException">The mark has no id, or has a negative number.</exception>
    public static RestoreMark? Read(RestoreMarkMessage? message) => message is null
        ? null
        : RestoreMark.Checked(Ids.Read(message.Restore), message.Base, message.Rows, message.Parts);
}
