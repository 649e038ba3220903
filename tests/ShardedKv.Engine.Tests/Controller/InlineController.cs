using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>Runs a node's controller in the test's thread, in place of its actor.</summary>
internal sealed class InlineController(
    ClusterNode<object> node, NodeName name, PlannerSettings settings, bool spreadsLeaders = false)
{
    private ControllerCore? _core;

    /// <summary>Returns the node's effects, including those that the controller's answers cause.</summary>
    public IEnumerable<ClusterEffect> Effects(Func<NodeFacts> own)
    {
        while (node.TryNextEffect(out var effect))
        {
            if (effect is ClusterEffect.ReplaceController(var term))
            {
                _core = term is { } led ? new ControllerCore(name, led, settings, spreadsLeaders) : null;
            }
            else if (effect is not ClusterEffect.TellController(var input))
            {
                yield return effect;
            }
            else if (_core!.Handle(input) is { } output)
            {
                node.ControllerAnswered(output, own);
            }
        }
    }
}
