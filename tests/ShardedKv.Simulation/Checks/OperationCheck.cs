using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Simulation.Checks;

/// <summary>
/// A cluster operation ends once. If it is done, it has had its effect; if its caller was told that it is refused, it
/// is never carried out.
/// </summary>
internal sealed class OperationCheck
{
    private readonly Dictionary<RequestId, OperationOutcome> _ended = [];
    private readonly HashSet<RequestId> _refused = [];

    /// <summary>The data directory with which each node has left last.</summary>
    private readonly Dictionary<NodeName, DrainedNode> _departed = [];

    /// <summary>The nodes whose directories were kept out when they left, or have been since.</summary>
    private readonly HashSet<NodeName> _keptOut = [];

    private IEnumerable<NodeRecord> _nodes = [];

    public void Committed(MetaState state)
    {
        FollowNodes(state);
        foreach (var operation in state.Operations)
        {
            var (id, body, outcome) = (operation.Id, operation.Body, operation.Outcome);
            if (_ended.TryGetValue(id, out var ended))
            {
                Must(outcome == ended, id, body, $"has ended as {ended}, and is now {outcome}");
            }
            else if (!operation.IsPending)
            {
                _ended.Add(id, outcome);
                if (outcome is OperationDone done)
                {
                    Must(!_refused.Contains(id), id, body, "is carried out after its caller was told of a refusal");
                    Must(HasEffect(operation, done, state), id, body, $"is done at {done.Number} without its effect");
                }
            }
        }
    }

    /// <param name="state">The newest committed state.</param>
    public void Answered(RequestId id, OperationBody body, OperationAnswer answer, MetaState state)
    {
        var outcome = state.OperationOf(id)?.Outcome;
        var isTrue = answer switch
        {
            // Draining a node again succeeds without a second operation.
            OperationAnswer.Done when body is Drain drain && outcome is not OperationDone =>
                drain.Nodes.All(_keptOut.Contains),
            OperationAnswer.Done done => outcome == new OperationDone(done.Number),
            OperationAnswer.Refused => outcome is not OperationDone,
            OperationAnswer.Pending => outcome is not null,
            OperationAnswer.Unknown => true,
            OperationAnswer.OtherOperation => false,
            _ => throw new InvalidOperationException($"no case for {answer.GetType().Name}"),
        };
        Must(isTrue, id, body, $"is answered with {answer}, and the meta group has {outcome?.ToString() ?? "nothing"}");
        if (answer is OperationAnswer.Refused)
        {
            _refused.Add(id);
        }
    }

    /// <summary>One log entry can end a node's drain and then take the node in again with a new data directory.
    /// </summary>
    private static bool HasLeft(NodeRecord node, MetaState state) => !state.Nodes.TryGetValue(node.Name, out var now)
        || (now.Incarnation != node.Incarnation && state.Drained.Contains(new(node.Name, node.Incarnation)));

    private void FollowNodes(MetaState state)
    {
        foreach (var node in _nodes.Where(node => HasLeft(node, state)))
        {
            _departed[node.Name] = new DrainedNode(node.Name, node.Incarnation);
            _keptOut.Remove(node.Name);
        }

        _keptOut.UnionWith(_departed.Values.Where(state.Drained.Contains).Select(node => node.Name));
        _nodes = state.Nodes.Values;
    }

    private bool HasEffect(Operation operation, OperationDone done, MetaState state)
    {
        var shards = state.ConfigurationOf(done.Number)!.Shards;
        return operation.Body switch
        {
            Move move => shards.Any(shard => shard.Shard == move.Shard && shard.Group == move.To),
            Leave leave => !shards.Any(shard => leave.Groups.Contains(shard.Group)),
            Join or JoinAuto => operation.Formed.Length == operation.Body.GroupsToForm,
            Cancel cancel => state.OperationOf(cancel.Operation)?.Outcome is OperationRefused,
            Drain drain => !state.Placements.Values
                .SelectMany(placement => placement.Hosted)
                .Any(replica => drain.Nodes.Contains(replica.Node))
                && drain.Nodes.All(_keptOut.Contains),
            _ => throw new InvalidOperationException($"no case for {operation.Body.GetType().Name}"),
        };
    }

    private static void Must(bool condition, RequestId id, OperationBody body, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Operation, $"{body} ({id}) {sentence}");
        }
    }
}
