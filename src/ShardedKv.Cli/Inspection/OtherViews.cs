using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Health;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Inspection;

/// <summary>A node cannot tell a dead peer from a broken network, so skv asks the nodes that it misses.</summary>
/// <param name="First">The status of the node that was asked first.</param>
/// <param name="Others">The statuses of the nodes that it does not reach, but this machine does.</param>
internal sealed record OtherViews(ClusterStatus First, IReadOnlyList<ClusterStatus> Others)
{
    /// <summary>Beyond the time that a node waits for the others' reports.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    /// <summary>The nodes that have answered this machine.</summary>
    public IReadOnlyList<string> Running => [.. Others.Prepend(First).Select(Outage.Reporter).OfType<string>()];

    /// <summary>The view in which the most shards are served, which is that of a majority if one has answered. Nodes
    /// that a recovery has given up do not count, because what they serve is no longer the cluster's data.</summary>
    public ClusterStatus Best => First.Recovery is null ? Others.Prepend(First).MaxBy(Serving.Count)! : First;

    public static async Task<OtherViews> AskAsync(
        ClusterHttp cluster, ClusterStatus first, TimeSpan patience, CancellationToken cancellation)
    {
        var missed = first.Nodes.Where(Outage.IsMissed).ToList();
        var announced = missed.ConvertAll(node => AddressOf(cluster, node));

        // A node that was started during a partition has not learned the others' addresses.
        var addresses = announced.OfType<Uri>().Concat(announced.Contains(null) ? cluster.Nodes.Given : []).Distinct();
        var views = await Task.WhenAll(addresses.Select(node => ReadAsync(cluster, node, patience, cancellation)))
            .ConfigureAwait(false);

        // Another node, even one of another cluster, may have the address by now.
        return new(first, [.. views.OfType<ClusterStatus>().Where(view =>
            view.Cluster == first.Cluster && missed.Exists(node => node.Name == Outage.Reporter(view)))]);
    }

    /// <returns>Null if the node has no address that may be asked.</returns>
    public static Uri? AddressOf(ClusterHttp cluster, NodeRow node) =>
        node.HttpAddress is { } text && NodeAddress.TryParse(text, out var address) && cluster.Nodes.MayAsk(address)
            ? address
            : null;

    private static async Task<ClusterStatus?> ReadAsync(
        ClusterHttp cluster, Uri node, TimeSpan patience, CancellationToken cancellation)
    {
        var answer = await cluster.Http.SendAsync(node, NodeRequest.To(ClusterRoutes.Status), patience, cancellation)
            .ConfigureAwait(false);
        try
        {
            return answer is NodeAnswer.Answered { IsSuccess: true, Body: var body }
                && StatusJson.Read(body.Span) is { Nodes.IsDefault: false } status
                    ? status
                    : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
