using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Recoveries;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Recoveries;

/// <summary>Plans and runs a recovery through one node. It throws <see cref="TransferException"/>.</summary>
internal sealed class RecoveryClient(KvClientOptions options, TimeSpan patience) : IDisposable
{
    private static readonly TimeSpan ProbeTime = TimeSpan.FromSeconds(3);

    private readonly ClusterHttp _cluster = new(options);
    private Uri? _node;

    /// <summary>Asks the given addresses in turn, until one has a plan.</summary>
    public async Task<RecoveryPlan> PlanAsync(CancellationToken cancellation)
    {
        var refusals = new List<NodeAnswer>();
        foreach (var node in _cluster.Nodes.Given)
        {
            var answer = await AskAsync(node, ClusterRoutes.RecoveryPlan, default, patience, cancellation)
                .ConfigureAwait(false);
            if (PlanIn(answer) is { } plan)
            {
                _node = node;
                await CheckLostNodesAsync(plan, cancellation).ConfigureAwait(false);
                return plan;
            }

            refusals.Add(answer);
        }

        throw refusals.OfType<NodeAnswer.Answered>().FirstOrDefault() is { } refusal
            ? FailureOf(refusal)
            : new TransferException(ExitCode.Unavailable, $"no node can be reached: {refusals[0].Words}");
    }

    /// <returns>What was done.</returns>
    public async Task<RecoveryPlan> RecoverAsync(RecoveryPlan plan, CancellationToken cancellation)
    {
        var body = ContractJson.Write(RecoveryPlanDocument.Of(plan), ContractJson.Types.RecoveryPlanDocument);
        var answer = await AskAsync(_node!, ClusterRoutes.Recover, body, patience, cancellation).ConfigureAwait(false);
        return PlanIn(answer) ?? throw answer switch
        {
            NodeAnswer.Answered refusal when !refusal.Is(ProblemTypes.RecoveryUnfinished) => FailureOf(refusal),
            _ => new TransferException(
                ExitCode.OutcomeUnknown,
                "the recovery did not finish: "
                + ((answer as NodeAnswer.Answered)?.Problem.Detail ?? answer.Words).TrimEnd('.')
                + ". Run skv recover again."),
        };
    }

    public void Dispose() => _cluster.Dispose();

    private static RecoveryPlan? PlanIn(NodeAnswer answer) => answer is NodeAnswer.Answered { IsSuccess: true } plan
        ? JsonSerializer.Deserialize(plan.Body.Span, ContractJson.Types.RecoveryPlanDocument)?.ToPlan()
        : null;

    private static TransferException FailureOf(NodeAnswer.Answered refusal) => new(
        refusal.Status is < 500 and not 429 ? ExitCode.Refused : ExitCode.Unavailable,
        refusal.Is(ProblemTypes.NoSuchResource)
            ? "the node runs a version that cannot recover a cluster; upgrade all survivors."
        : refusal.Is(ProblemTypes.Refused) ? $"{refusal.Problem.Detail} Nothing was changed."
        : refusal.Words);

    private Task<NodeAnswer> AskAsync(
        Uri node, HttpRoute route, ReadOnlyMemory<byte> body, TimeSpan time, CancellationToken cancellation) =>
        _cluster.Http.SendAsync(node, NodeRequest.To(route, body) with { MayTakeLong = true }, time, cancellation);

    /// <summary>The survivors cannot tell a dead node from one behind a partition, but this machine may reach both.
    /// </summary>
    private async Task CheckLostNodesAsync(RecoveryPlan plan, CancellationToken cancellation)
    {
        var view = await StatusAsync(_node!, cancellation).ConfigureAwait(false);
        var announced = (view?.Nodes ?? []).Where(node => plan.LostNodes.Any(lost => lost.Value == node.Name))
            .Select(node => NodeAddress.TryParse(node.HttpAddress ?? "", out var address) ? address : null)
            .OfType<Uri>()
            .Where(_cluster.Nodes.MayAsk);
        var views = await Task.WhenAll(
            announced.Union(_cluster.Nodes.Given).Select(node => StatusAsync(node, cancellation)))
                .ConfigureAwait(false);

        // A node that has come back without its data has no history, and waits for this recovery to admit it.
        var running = views.Where(other => other?.Cluster == view?.Cluster && other?.Cluster is not null)
            .SelectMany(other => other!.Nodes.Where(node => node.Self))
            .Where(node => node.History is not null)
            .Select(node => node.Name)
            .Intersect(plan.LostNodes.Select(node => node.Value))
            .ToList();
        if (running.Count > 0)
        {
            throw new TransferException(
                ExitCode.Refused,
                $"the survivors cannot reach {string.Join(", ", running)}, but this machine can. Repair the network, "
                + "or stop the nodes that you want to give up. Nothing was changed.");
        }
    }

    private async Task<ClusterStatus?> StatusAsync(Uri node, CancellationToken cancellation)
    {
        var answer = await _cluster.Http.SendAsync(node, NodeRequest.To(ClusterRoutes.Status), ProbeTime, cancellation)
            .ConfigureAwait(false);

        // Going on without the status would silently skip the check that the lost nodes are really down.
        if (answer is NodeAnswer.Answered { Status: 401 or 403 or 429, Received: not null } refusal)
        {
            throw new TransferException(
                FailureOf(refusal).Code,
                $"{node} is running but refuses its status, so skv cannot check that the lost nodes are down: "
                + $"{refusal.Words} Nothing was changed.");
        }

        return answer is NodeAnswer.Answered { IsSuccess: true } status ? StatusJson.Read(status.Body.Span) : null;
    }
}
