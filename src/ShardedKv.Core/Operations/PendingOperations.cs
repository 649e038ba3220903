using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Meta;

namespace ShardedKv.Core.Operations;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Finds out what pending operations wait for, without delaying an answer by much.</summary>
internal static class PendingOperations
{
    /// <summary>Less than the time that a client of the HTTP interface allows beyond its timeout.</summary>
    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(200);

    /// <summary>Other callers share the round of reports, and a shorter one would show them slow nodes as down.
    /// </summary>
    private static readonly TimeSpan RoundMax = TimeSpan.FromSeconds(2);

    /// <returns>What each operation waits for, by its id. It is empty if the nodes do not report in time.</returns>
    public static async Task<Dictionary<string, string>> WaitsAsync(IClusterOperator cluster)
    {
        ClusterStatus status;
        try
        {
            status = await cluster.StatusAsync(RoundMax).WaitAsync(DelayMax).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return [];
        }

        return (status.Operations ?? []).ToDictionary(row => row.Id, row => row.WaitingFor);
    }

    public static async Task<OperationAnswer> ExplainAsync(
        IClusterOperator cluster, RequestId id, Task<OperationAnswer> change)
    {
        var answer = await change.ConfigureAwait(false);
        if (answer is not OperationAnswer.Pending)
        {
            return answer;
        }

        var waits = await WaitsAsync(cluster).ConfigureAwait(false);
        return new OperationAnswer.Pending { WaitingFor = waits.GetValueOrDefault(id.ToString()) };
    }
}
