using System.Collections.Immutable;
using System.Text.Json;

namespace ShardedKv.Core.Operations;

/// <summary>A change of groups, shards or nodes, and how far it has come.</summary>
/// <param name="Operation">Its id, 32 hexadecimal digits.</param>
/// <param name="Kind">"join", "leave", "move", "drain" or "cancel"; absent in the answer to whoever asked for it.</param>
/// <param name="State">"pending", "done" or "refused".</param>
/// <param name="Number">Of the configuration that it made; the last one then, when there was nothing to change. Present when it is done.</param>
/// <param name="Reason">Present when it was refused, and when the cluster has begun it by itself.</param>
/// <param name="Asked">As it was asked for: the body of the request. Absent in the answer to whoever asked for it.</param>
internal sealed record OperationDocument(
    string Operation, string? Kind = null, string? State = null, long? Number = null, string? Reason = null, JsonElement? Asked = null)
{
    /// <summary>What a pending change waits for. Absent if the nodes did not report in time.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>True if it counts as refused because somebody has cancelled it.</summary>
    public bool? Cancelled { get; init; }

    /// <summary>What a change that is done could not achieve. Only in the answer to whoever asked for it.</summary>
    public string? Warning { get; init; }
}

/// <param name="Operations">Pending ones and the last that were finished, as the cluster keeps them.</param>
internal sealed record OperationsDocument(ImmutableArray<OperationDocument> Operations);
