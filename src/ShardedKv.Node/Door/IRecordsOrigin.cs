using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Door;

/// <summary>A door whose cluster can remember which backup it was restored from.</summary>
internal interface IRecordsOrigin
{
    /// <returns>Null if it is recorded, and otherwise the failure.</returns>
    Task<KvReply?> RecordOriginAsync(string point, string[] ancestors, CancellationToken cancellation);
}
