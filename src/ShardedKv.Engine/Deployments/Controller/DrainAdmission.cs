using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Judges each drain once, when the controller first sees it, by the nodes that are running. The meta group's log cannot
/// do that, because it does not know who is down. A drain that was possible at first waits for a node that fails later.
/// </summary>
/// <param name="atFirst">The state when the leadership began. An earlier controller has judged its drains.</param>
internal sealed class DrainAdmission(MetaState? atFirst)
{
    private readonly HashSet<RequestId> admitted = [.. Asked(atFirst)];

    /// <summary>The drains that are to be refused, each with the reason.</summary>
    public IReadOnlyDictionary<RequestId, string> Impossible { get; private set; } = new Dictionary<RequestId, string>();

    public void Look(MetaState meta, IEnumerable<NodeName> down)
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
