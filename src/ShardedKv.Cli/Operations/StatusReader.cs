using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Client.Http;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary>Asks for the cluster's status again and again, at whichever node answers.</summary>
internal sealed class StatusReader(ClusterHttp cluster)
{
    /// <summary>Beyond the time that a node waits for the others' reports.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(4);

    private static readonly NodeRequest Request = NodeRequest.To(ClusterRoutes.Status);

    /// <summary>Why the last read that failed gave no status.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>The last read was refused because the user may not see the status.</summary>
    public bool IsAccessDenied { get; private set; }

    /// <returns>Null when no node gives it in time.</returns>
    public Task<ClusterStatus?> ReadAsync(CancellationToken cancellation) => ReadAsync(TimeMax, cancellation);

    /// <returns>Null when no node gives it in time.</returns>
    public async Task<ClusterStatus?> ReadAsync(TimeSpan patience, CancellationToken cancellation)
    {
        var answer = await cluster.SendAsync(Request, patience, cancellation).ConfigureAwait(false);
        IsAccessDenied = answer.IsAccessDenied;
        if (answer is not NodeAnswer.Answered { IsSuccess: true, Body: var body })
        {
            Failure = answer.Words;
            return null;
        }

        try
        {
            return StatusJson.Read(body.Span);
        }
        catch (JsonException)
        {
            Failure = "The response is not a status report of the store.";
            return null;
        }
    }
}
