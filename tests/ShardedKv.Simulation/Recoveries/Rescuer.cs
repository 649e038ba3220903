using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Recoveries;

/// <summary>One run of the product's recovery, as an operator starts it at a node. Each replica is surveyed at a moment
/// of its own, and orders are lost, repeated and late.</summary>
/// <param name="survivors">A plan is confirmed only if it has all of these nodes.</param>
/// <param name="confirmed">Is told the plan that is carried out.</param>
internal sealed class Rescuer(
    World world, SeededRandom random, IReadOnlyList<NodeName> survivors, Action<RecoveryPlan> confirmed)
{
    private static readonly TimeSpan SurveyMax = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LateMax = TimeSpan.FromSeconds(8);

    private readonly NodeName _at = random.Pick(survivors);
    private RecoveryRun? _run;

    /// <summary>Null while it is under way.</summary>
    public RecoveryAnswer? Outcome { get; private set; }

    /// <summary>For the message of a recovery that never ends.</summary>
    public string State { get; private set; } = "";

    public void Interrupt() => Outcome ??= new RecoveryAnswer.Unfinished("it was interrupted");

    public void Round()
    {
        var surveys = new List<(NodeSurvey Node, ReplicaSurvey[] Replicas)>();
        foreach (var node in world.Nodes.Where(_ => random.Chance(97)))
        {
            world.Time.After(random.UpTo(SurveyMax), node.OfThisBoot(() => surveys.Add(Survey(node))));
        }

        world.Time.After(3 * SurveyMax, () =>
        {
            if (Outcome is null)
            {
                Decide([.. surveys.Select(one => one.Node with { Replicas = [.. one.Replicas] })
                    .Select(survey => SurveyCodec.DecodeSurvey(SurveyCodec.Encode(survey)))]);
                world.Time.After(random.UpTo(RoundPause), Round);
            }
        });
    }

    private (NodeSurvey, ReplicaSurvey[]) Survey(SimulatedNode node)
    {
        var survey = node.Cluster!.Survey();
        ReplicaSurvey[] replicas = [.. survey.Replicas];
        foreach (var (place, replica) in replicas.Index())
        {
            if (node.Cluster.Replicas.Find(replica.Group) is { IsRunningOnOwnStore: true, Actor: { } shell })
            {
                world.Time.After(random.UpTo(SurveyMax), node.OfThisBoot(() =>
                    replicas[place] = replica with { State = shell.IsOver ? null : shell.Findings() }));
            }
        }

        return (survey, replicas);
    }

    private void Decide(List<NodeSurvey> surveys)
    {
        if (_run is null)
        {
            Plan(surveys);
            return;
        }

        foreach (var orders in _run.Next(surveys))
        {
            foreach (var halt in orders.Halts.Where(halt => halt.TakeOverIn is not null))
            {
                world.Checks.ReadOnly.TakesOver(halt.Replica);
            }

            for (var copies = random.Pick([0, 1, 1, 1, 2]); copies > 0; copies--)
            {
                var node = world.NodeOf(orders.Node);
                world.Time.After(random.UpTo(random.Chance(10) ? LateMax : SurveyMax), node.OfThisBoot(() =>
                    node.Cluster!.CarryOut(SurveyCodec.DecodeOrders(SurveyCodec.Encode(orders)))));
            }
        }

        (Outcome, State) = (_run.Outcome, $"waits for {_run.WaitingFor}");
        world.Trace.Line("recovery", $"{Outcome?.ToString() ?? State}");
    }

    private void Plan(List<NodeSurvey> surveys)
    {
        var inspection = RecoveryPlanner.Inspect(_at, surveys);
        State = $"{inspection.Answer}";
        world.Trace.Line("recovery", $"{State}");
        if (!survivors.All(name => surveys.Any(survey => survey.Node.Name == name)))
        {
            return;
        }

        if (inspection is { Answer: RecoveryAnswer.Planned { Plan: var plan }, Survivors: { } found })
        {
            world.Trace.Line("recovery",
                $"goes on with {string.Join(",", plan.Survivors)}, risking {string.Join(",", plan.ShardsAtRisk)}");
            confirmed(plan);
            _run = new RecoveryRun(found, plan, plan, (ushort)random.Next(ushort.MaxValue));
        }
        else if (inspection.IsFinal)
        {
            Outcome = inspection.Answer;
        }
    }
}
