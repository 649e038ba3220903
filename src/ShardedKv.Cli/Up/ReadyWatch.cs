using ShardedKv.Actors.Status;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Up;

/// <summary>Waits until every node serves and every group has a leader, and says what it waits for whenever that changes.</summary>
internal sealed class ReadyWatch(IReadOnlyList<NodePlan> plans, TextWriter console)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public async Task WaitAsync(CancellationToken cancellation)
    {
        await WaitForNodesAsync(null, cancellation).ConfigureAwait(false);
        await WaitForLeadersAsync(null, cancellation).ConfigureAwait(false);
    }

    /// <param name="options">Null for plain HTTP without credentials.</param>
    public Task WaitForNodesAsync(KvClientOptions? options, CancellationToken cancellation) =>
        WaitAsync(options, http => LookAtNodesAsync(http, cancellation), cancellation);

    /// <inheritdoc cref="WaitForNodesAsync"/>
    public Task WaitForLeadersAsync(KvClientOptions? options, CancellationToken cancellation) =>
        WaitAsync(options, http => LookAtGroupsAsync(http, cancellation), cancellation);

    private async Task WaitAsync(
        KvClientOptions? options, Func<NodeHttp, Task<string?>> look, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Interval);
        using var http = new NodeHttp(options);
        var said = "";
        while (await look(http).ConfigureAwait(false) is { } missing)
        {
            if (missing != said)
            {
                await console.WriteLineAsync($"waiting: {missing}", cancellation).ConfigureAwait(false);
                said = missing;
            }

            await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Null when there is nothing to wait for.</returns>
    private async Task<string?> LookAtNodesAsync(NodeHttp http, CancellationToken cancellation)
    {
        foreach (var plan in plans)
        {
            var ready = await AskAsync(http, plan, NodeRoutes.Ready, cancellation).ConfigureAwait(false);
            if (ready is not { IsSuccess: true })
            {
                return $"{plan.Name} {(ready is { } answer ? answer.Words : "does not answer yet")}";
            }
        }

        return null;
    }

    /// <inheritdoc cref="LookAtNodesAsync"/>
    private async Task<string?> LookAtGroupsAsync(NodeHttp http, CancellationToken cancellation)
    {
        var status = await AskAsync(http, plans[0], ClusterRoutes.Status, cancellation).ConfigureAwait(false);
        if (status is { IsAccessDenied: true })
        {
            // After 'skv auth enable' the status needs a login, so it has to be enough that the nodes are ready.
            return null;
        }

        return status is { IsSuccess: true } report ? Missing(StatusJson.Read(report.Body.Span)) : $"{plans[0].Name} gives no status yet";
    }

    private static string? Missing(ClusterStatus status)
    {
        var led = status.Groups.Count(group => group.LeaderNode is not null);
        if (status.ConfigurationNumber == 0)
        {
            return "there is no configuration yet";
        }

        return led == status.Groups.Length ? null : $"{led} of {status.Groups.Length} groups have a leader";
    }

    private static async Task<NodeAnswer.Answered?> AskAsync(
        NodeHttp http, NodePlan plan, HttpRoute route, CancellationToken cancellation) =>
        await http.SendAsync(plan.HttpAddress, NodeRequest.To(route), NodeHttp.AnswerTimeMax, cancellation)
            .ConfigureAwait(false) as NodeAnswer.Answered;
}
