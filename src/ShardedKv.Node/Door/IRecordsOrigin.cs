using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Door;

/// <summary>A door whose cluster can remember which backup it was restored from, or is being restored from.
/// </summary>
internal interface IRecordsOrigin
{
    /// <returns>Null if it is recorded, and otherwise the failure.</returns>
    Task<KvReply?> RecordOriginAsync(OriginDocument origin, CancellationToken cancellation);
}
