using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Drivers;

/// <summary>Fits a replica's limits to the memory that its node has left for the log.</summary>
/// <remarks>The limits are local to a replica and change no outcome of a command.</remarks>
internal static class LogMemoryLimits
{
    /// <summary>A command that reads a value can make a copy of it, a reply and a stored reply.</summary>
    private const long ReadingCommandBytes = 4L << 20;

    private const int ReadingCommandsMin = 8;

    /// <param name="configured">The configured limits, which the result never exceeds.</param>
    /// <param name="room">The bytes of memory that the replica's log may use.</param>
    public static DriverOptions Fit(DriverOptions configured, long room) => configured with
    {
        ProposalBytesMax = Within(configured.ProposalBytesMax, room / 4),
        ApplyingBytesMax = Within(configured.ApplyingBytesMax, room / 4),
        EntryReadingCommandsMax = (int)Math.Clamp(room / ReadingCommandBytes, ReadingCommandsMin, int.MaxValue),
        Compaction = configured.Compaction is not { } compaction ? null : compaction with
        {
            BytesMin = Within(compaction.BytesMin, room / 8),
            TailBytesMin = Within(compaction.TailBytesMin, room / 8),
            TailBytesMax = Within(compaction.TailBytesMax, room / 4),
            HeldBytesMax = Within(compaction.HeldBytesMax, room / 2),
        },
    };

    /// <summary>Whether a command of a few bytes can load a whole value into memory when it is applied.</summary>
    public static bool ReadsValues(ReadOnlyMemory<byte> command)
    {
        if (!GroupCommand.TryRead(command, FeatureLevels.Known, out var read) || read.Kind != GroupCommandKind.Write)
        {
            return false;
        }

        var request = read.Write.Request;
        return LoggedFootprint.BatchOf(request)?.Exists(operation => operation.Type.LoadsValue)
            ?? (request.Type.LoadsValue || request.Type.Subject == Subject.Operations);
    }

    private static long Within(long configured, long share) => Math.Min(configured, Math.Max(1, share));
}
