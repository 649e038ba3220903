using ShardedKv.Actors.Controller;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>
/// Submits cluster operations at random nodes, and repeats each under its id until the answer is final. It also reads
/// the cluster's state, cancels operations, loses machines for good, and brings empty ones.
/// </summary>
internal sealed class ClusterOperator(World world, ClusterProfile profile, SeededRandom random)
{
    /// <summary>No group is added beyond this number, because each one makes the world slower.</summary>
    private const int GroupsMax = 4;

    /// <summary>Operations without a final answer. No other one is submitted while there are so many.</summary>
    private const int OpenMax = 4;

    /// <summary>Reads that overlap each other and the first steps of an operation.</summary>
    private const int ReadsInBurst = 16;

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReadPauseMax = TimeSpan.FromMilliseconds(400);

    private readonly List<(RequestId Id, OperationBody Body)> _open = [];
    private int _operations;

    public void Begin()
    {
        Repeat(profile.OperationPause, ChangeShards);
        if (world.Scenario.Deployments is null)
        {
            Repeat(world.Scenario.Members!.Pause, ChangeNodes);
        }

        Repeat(ReadPauseMax, () => ReadState(random.Pick(world.Nodes), times: 1));
    }

    /// <returns>Null if every operation has a final answer.</returns>
    public string? Missing() => _open is [var (id, body), ..] ? $"{body} ({id}) has no final answer" : null;

    /// <summary>Stops repeating the open operations. A lost meta group may have forgotten what they rest on.</summary>
    public void GiveUp() => _open.Clear();

    /// <param name="ended">Called with the final answer.</param>
    public RequestId Submit(OperationBody body, Action<OperationAnswer>? ended = null)
    {
        var id = new RequestId(new Guid(++_operations, 1, 1, new byte[8]));
        _open.Add((id, body));
        Attempt(id, body, ended);
        if (random.Chance(50))
        {
            ReadState(random.Pick(world.Nodes), ReadsInBurst);
        }

        return id;
    }

    private void Repeat(TimeSpan pauseMax, Action step) => world.Time.After(random.UpTo(pauseMax), () =>
    {
        if (world.TakesLoad)
        {
            step();
            Repeat(pauseMax, step);
        }
    });

    private void ChangeShards()
    {
        if (_open.Count >= OpenMax)
        {
            return;
        }

        var (state, replicas) = (world.Meta, world.Scenario.Replicas);
        var groups = state.DataGroups();
        OperationBody body = random.Next(6) switch
        {
            0 when groups.Length < GroupsMax => new JoinAuto(1, replicas),
            1 when groups.Length < GroupsMax && world.Scenario.Deployments is null =>
                new Join([[.. random.Shuffled(state.Nodes.Keys).Take(replicas)]]),
            2 => new Leave([random.Pick(groups)]),
            _ => new Move(random.Pick(state.LastConfiguration().Shards).Shard, random.Pick(groups)),
        };
        SubmitAndMaybeCancel(body);
        if (body is Join join && random.Chance(50))
        {
            // The join is refused if this happens before its configuration is published.
            world.Time.After(random.UpTo(Wait / 2), () => Remove(world.NodeOf(random.Pick(join.Groups[0]))));
        }
    }

    private void ChangeNodes()
    {
        if (!world.Checks.AreOn)
        {
            return;
        }

        var node = random.Pick(world.VotingNodes);
        if (node.IsGone || Registration.IsDrained(world.Meta, node.Record))
        {
            // An old version could join just before the level rises, and the simulator cannot run it above its level.
            world.Cluster!.Upgrade.Old.Remove(node.Name);
            node.BeReplaced();
        }
        else if (random.Chance(15) && world.Operator.BearsLossOf(node))
        {
            node.BeReplaced();
        }
        else if (random.Chance(60))
        {
            Remove(node);
        }
    }

    /// <summary>Drains the node if the cluster can spare it. Its machine may be lost first.</summary>
    private void Remove(SimulatedNode node)
    {
        if (!world.TakesLoad || !world.Checks.AreOn || !world.Meta.VotingNodes.ContainsKey(node.Name)
            || !world.Operator.CanSpare(node)
            || _open.Any(operation => operation.Body is Drain))
        {
            return;
        }

        if (random.Chance(40) && world.Operator.BearsLossOf(node))
        {
            node.BeGone();
        }

        SubmitAndMaybeCancel(new Drain([node.Name]));
    }

    private void ReadState(SimulatedNode node, int times)
    {
        if (times > 1)
        {
            world.Time.After(random.UpTo(world.Scenario.Network.DelayMax), () => ReadState(node, times - 1));
        }

        var committed = world.Meta.Version;
        node.Cluster?.ReadState(Wait, answer =>
        {
            if (answer is MetaConfirmation.Confirmed confirmed)
            {
                world.Checks.Meta.Confirmed(node.Name, confirmed.State, committed);
            }
        });
    }

    private void SubmitAndMaybeCancel(OperationBody body)
    {
        var id = Submit(body);
        if (random.Chance(20))
        {
            world.Time.After(random.UpTo(Wait), () =>
            {
                if (world.TakesLoad)
                {
                    Submit(new Cancel(id));
                }
            });
        }
    }

    /// <param name="mayArriveLater">An earlier attempt has an unknown outcome. Like skv, the operator then takes no
    /// refusal as proof that the operation will never be carried out.</param>
    private void Attempt(RequestId id, OperationBody body, Action<OperationAnswer>? ended, bool mayArriveLater = false)
    {
        if (!_open.Any(operation => operation.Id == id))
        {
            return;
        }

        var nodes = world.Cluster!.Deployer?.Hosts.Running is [_, ..] running ? running : world.Nodes;
        var (node, isAwaited, isKnown) = (random.Pick(nodes), true, false);
        world.Trace.Line("operator", $"submits {id} at {node.Name}: {body}");
        node.Cluster?.Submit(id, body, Wait, Answered);
        world.Time.After(Wait + random.UpTo(Wait), () =>
        {
            isAwaited = false;
            Attempt(id, body, ended, mayArriveLater || !isKnown);
        });

        void Answered(OperationAnswer answer)
        {
            // Like any client, the operator does not see the answer to a call that it has given up.
            if (!isAwaited)
            {
                return;
            }

            world.Trace.Line("operator", $"is told of {id} by {node.Name}: {answer}");
            isKnown = answer is not OperationAnswer.Unknown;
            if (world.Checks.AreOn && !(mayArriveLater && answer is OperationAnswer.Refused))
            {
                world.Checks.Meta.Operations.Answered(id, body, answer, world.Meta);
            }

            if (answer is OperationAnswer.Done or OperationAnswer.Refused)
            {
                _open.RemoveAll(operation => operation.Id == id);
                ended?.Invoke(answer);
            }
        }
    }
}
