using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>One node of a <see cref="Fleet"/>, which hears every node that is not away there.</summary>
internal sealed class NodeInFleet(Fleet fleet, int number, HostTraits host)
{
    private readonly NodeRecord self = MetaUnderTest.Node(number);
    private long now;

    public ClusterNode<object> Node { get; } = new(
        MetaUnderTest.Node(number), fleet.Settings(), fleet.Meta.NewRequest, 0, host);

    public HashSet<NodeName> Stopping { get; } = [];

    /// <summary>Nodes that have died so recently that the others still count them as connected.</summary>
    public HashSet<NodeName> Silent { get; } = [];

    public HashSet<NodeName> Behind { get; } = [];

    /// <summary>What the other nodes say of the last restore point.</summary>
    public Dictionary<NodeName, LastPointStep> LastPoint { get; } = [];

    /// <summary>What this node has asked for so far.</summary>
    public List<ClusterEffect> Effects { get; } = [];

    private List<NodeName> Heard => [.. fleet.State.Nodes.Keys.Except(fleet.Facts.GoneFor.Keys)];

    /// <summary>Lets time pass a second at a time. The meta group applies what the node proposes.</summary>
    public void Pass(int seconds = 1)
    {
        for (var end = now + (seconds * 1_000); now < end;)
        {
            now += 1_000;
            var there = Heard.Except(Silent).Where(node => node != self.Name).ToList();
            Node.SetView(new ClusterView(new MonotonicTime(now), there, there, [], null, MetaUnderTest.Bootstrap(3))
            {
                Stopping = Stopping,
                LastPoint = LastPoint,
            });
            Node.ApplyState(fleet.State);
            there.ForEach(node => Node.RecordReport(ReportOf(node)));
            Node.Reconcile(() => ReportOf(self.Name));
            while (Node.TryNextEffect(out var effect))
            {
                Effects.Add(effect);
                if (effect is ClusterEffect.Tell { Kind: ClusterMessageKind.Propose } proposal)
                {
                    fleet.Meta.Apply(MetaCommandCodec.Decode(proposal.Body[1..]));
                }
            }
        }
    }

    private NodeFacts ReportOf(NodeName node) => new(node)
    {
        Disk = DiskReport.Fine with { IsStopping = Stopping.Contains(node) },
        PeerAddresses = [.. Heard.Select(other => KeyValuePair.Create(other, ""))],
        Replicas =
        [
            .. from placement in fleet.State.Placements.Values
               from replica in placement.Replicas
               where replica.Node == node
               let fact = fleet.Facts.Members.GetValueOrDefault(placement.Group)
               select new ReplicaFacts(placement.Group, replica.Replica, new Term(1), fact?.Leader == replica.Replica)
               {
                   Members = fact?.Members,
                   IsBehind = Behind.Contains(node),
               },
        ],
    };
}
