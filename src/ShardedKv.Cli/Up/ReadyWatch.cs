using ShardedKv.Actors.Status;
using ShardedKv.Client.Http;
using ShardedKv.Core.Http;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Up;

/// <summary>Waits until every node serves and every group has a leader, and says what it waits for whenever that changes.</summary>
internal sealed class ReadyWatch(IReadOnlyList<NodePlan> plans, TextWriter console)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public async Task WaitAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Interval);
        using var http = new NodeHttp();
        var said = "";
        while (await LookAsync(http, cancellation).ConfigureAwait(false) is { } missing)
        {
            if (missing != said)
            {
                await console.WriteLineAsync($"waiting: {missing}").ConfigureAwait(false);
                said = missing;
            }

            await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Null when there is nothing to wait for.</returns>
    private async Task<string?> LookAsync(NodeHttp http, CancellationToken cancellation)
    {
        foreach (var plan in plans)
        {
            var ready = await AskAsync(http, plan, NodeRoutes.Ready, cancellation).ConfigureAwait(false);
            if (ready is not { IsSuccess: true })
            {
                return $"{plan.Name} {(ready is { } answer ? answer.Words : "does not answer yet")}";
            }
        }

        var status = await AskAsync(http, plans[0], ClusterRoutes.Status, cancellation).ConfigureAwait(false);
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
