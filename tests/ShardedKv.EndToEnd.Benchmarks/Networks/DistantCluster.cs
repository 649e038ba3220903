using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Operations;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Mixed;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>What the parts of the network measurement share: the nodes, their links, and a client for each node.
/// </summary>
internal sealed class DistantCluster(BankNode[] nodes, string folder, Story story, CancellationToken stop) : IDisposable
{
    /// <summary>In milliseconds.</summary>
    public static readonly int[] RoundTrips = [2, 30, 150];

    private readonly KvClient[] _clients = [.. nodes.Select(ClientOf)];

    public BankNode[] Nodes => nodes;

    public string Folder => folder;

    public Story Story => story;

    public CancellationToken Stop => stop;

    public Delays Delays { get; } = new();

    public ClusterOperator Operator { get; } = new(nodes, folder, story, stop);

    /// <summary>Makes a client that asks only this node.</summary>
    public static KvClient ClientOf(BankNode node) =>
        new(new KvClientOptions([node.Address]) { Handler = new OneNode(node) });

    /// <summary>Keys that begin with this text are in the shard.</summary>
    public static string PrefixOf(ShardRow shard) => $"{{{ShardKeys.Of("tag", shard).First()}}}/";

    public static Put PutOf(string key) => new(Key.FromText(key), "value"u8.ToArray());

    public static double Median(IEnumerable<double> values) =>
        values.Order().ToArray() is { Length: > 0 } sorted ? sorted[sorted.Length / 2] : double.NaN;

    public static string Leaders(ClusterStatus status) =>
        string.Join(", ", status.Groups.Select(group => $"g{group.Group} at {group.LeaderNode} (term {group.Term})"));

    public BankNode LeaderOf(ClusterStatus status, int group) =>
        nodes.Single(node => $"{node}" == status.Groups.Single(row => row.Group == group).LeaderNode);

    /// <summary>A shard and another group, whose leaders are on different nodes if any are.</summary>
    public (ShardRow Shard, int Group) DistantMove(ClusterStatus status)
    {
        var shard = status.Shards[0];
        var others = status.Groups.Select(row => row.Group).Where(group => group != 0 && group != shard.Group);
        return (shard, others.OrderBy(group => LeaderOf(status, group) == LeaderOf(status, shard.Group)).First());
    }

    public Task DelayAsync(int roundTrip, BankNode? far = null) =>
        Delays.SetAsync(roundTrip, [.. nodes.Select(node => node.Number)], far?.Number);

    public Task<KvReply> AskAsync(BankNode node, KvRequest request, TimeSpan? deadline = null) =>
        _clients[node.Number - 1].Store.AskAsync(request, deadline ?? TimeSpan.FromSeconds(10), stop);

    /// <summary>Waits until no shard is on its way, no link is relayed, and no leader has changed for three seconds.
    /// </summary>
    public Task<ClusterStatus> SettleAsync()
    {
        var (leaders, since) = ("", Stopwatch.StartNew());
        return Operator.WaitForAsync("the leaders and the shards stay where they are", status =>
        {
            if (Leaders(status) != leaders)
            {
                leaders = Leaders(status);
                since.Restart();
            }

            return since.Elapsed.TotalSeconds >= 3 && StatusClient.HasLeaders(status) && status.PendingOperations == 0
                && status.LinkWarnings is null && Settling.Missing(status, status.ConfigurationNumber, []) is null;
        });
    }

    public void Dispose()
    {
        Array.ForEach(_clients, client => client.Dispose());
        Operator.Dispose();
        Delays.Dispose();
    }

    /// <summary>Keeps a client at its node. One that went on to others would avoid the links that are measured.
    /// </summary>
    private sealed class OneNode(BankNode node) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = new Uri(node.Address, request.RequestUri!.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
