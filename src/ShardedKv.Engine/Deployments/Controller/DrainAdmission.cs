using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Checks each drain once, when the controller first sees it, against the nodes that are running. The meta group's
/// state machine cannot do that, because it does not know which nodes are down. A drain that was admitted is not
/// refused if a node fails later; it waits for that node.
/// </summary>
/// <param name="atFirst">The state when this leadership began. An earlier controller has checked its drains.</param>
internal sealed class DrainAdmission(MetaState? atFirst)
{
    private readonly HashSet<RequestId> admitted = [.. Asked(atFirst)];

    /// <summary>The drains that are to be refused, each with the reason.</summary>
    public IReadOnlyDictionary<RequestId, string> Impossible { get; private set; } =
        new Dictionary<RequestId, string>();

    public void Check(MetaState meta, IEnumerable<NodeName> down)
    {
        var asked = Asked(meta);
        admitted.IntersectWith(asked);
        var fault = admitted.Count < asked.Count ? DrainRules.TooFewRunning(meta, down) : null;
        if (fault is null)
        {
            admitted.UnionWith(asked);
        }

        Impossible = asked.Except(admitted).ToDictionary(id => id, _ => fault!);
    }

    private static List<RequestId> Asked(MetaState? meta) => meta is null
        ? []
        : [.. DrainRules.Pending(meta).Where(one => one.Drain.Retirement is null).Select(one => one.Operation.Id)];
}
