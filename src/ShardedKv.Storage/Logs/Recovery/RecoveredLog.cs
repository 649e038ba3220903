using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>The state with which the writer continues after recovery.</summary>
/// <param name="File">The newest segment, open for writing.</param>
/// <param name="End">The offset at which the newest segment's last batch ends.</param>
/// <param name="Definitions">The number of persistence ids that the newest segment defines.</param>
/// <param name="CutBytes">The size of the torn batch that recovery truncated, or 0.</param>
internal sealed record RecoveredLog(
    Guid Log, StreamIndex Index, ILogFile File, long End, long NextBatch, int Definitions, long CutBytes);
