using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>In one world of three, changes users and roles at two random nodes at once, again and again.</summary>
internal sealed class Administrators(World world, SeededRandom random)
{
    private const int AttemptsMax = 8;

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProposeAgain = TimeSpan.FromMilliseconds(250);

    private int _changes;

    public void Begin()
    {
        if (random.Next(3) == 0)
        {
            Repeat();
        }
    }

    private void Repeat() => world.Time.After(random.UpTo(PauseMax), () =>
    {
        if (world.TakesLoad)
        {
            Change(random.Pick(world.Nodes));
            Change(random.Pick(world.Nodes));
            Repeat();
        }
    });

    private void Change(SimulatedNode node)
    {
        if (node.Cluster?.Meta?.Access is { } known)
        {
            var name = $"({++_changes})";
            byte[] content = [.. known.Content.Span, .. Encoding.ASCII.GetBytes(name)];
            var id = new RequestId(new Guid(_changes, 2, 2, new byte[8]));
            Attempt(node, new ReplaceAccess(id, known.Version, content), name, AttemptsMax);
        }
    }

    private void Attempt(SimulatedNode node, ReplaceAccess change, string name, int attemptsLeft)
    {
        if (!world.Checks.AreOn)
        {
            return;
        }

        if (node.Cluster?.Meta?.Access.OutcomeOf(change) is { } outcome and not AccessOutcome.Unknown)
        {
            world.Trace.Line("administrator", $"is told of {name} by {node.Name}: {outcome}");
            world.Checks.Meta.Access.Answered(name, outcome == AccessOutcome.Applied);
        }
        else if (attemptsLeft > 0 && world.TakesLoad)
        {
            node.Cluster?.Propose(change);
            world.Time.After(ProposeAgain, () => Attempt(node, change, name, attemptsLeft - 1));
        }
    }
}
