using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>Carries out the effects of a process's <see cref="ClusterEntry"/>, and saves what it must keep.</summary>
/// <param name="entered">Called when the node durably belongs to a cluster.</param>
internal sealed class EntryShell(
    World world, SimulatedNode node, NodeSetup setup, NodeLinks links, Action<BootstrapRecord> entered)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    // The disk has refused this record. Later effects wait until it is saved.
    private BootstrapRecord? _unsaved;

    public ClusterEntry Entry { get; } = new(
        node.Record, setup.BootstrapNodes, node.Directory.Bootstrap, new ClusterId(setup.NewId()), $"{node.Name}");

    public void Tick()
    {
        if (_unsaved is { } record)
        {
            Save(record);
        }

        CarryOut();
    }

    public void See(NodeHello hello)
    {
        Entry.PeerSeen(hello);
        CarryOut();
    }

    public void Receive(NodePacket.Bootstrap packet)
    {
        Entry.BootstrapReceived(packet.From, BootstrapCodec.Decode(packet.Record));
        CarryOut();
    }

    /// <returns>True if the state is to be kept and then followed.</returns>
    public bool See(MetaState meta)
    {
        var isWanted = Entry.MetaSeen(meta);
        CarryOut();
        return isWanted && node.IsUp;
    }

    /// <returns>False if the disk has refused the state, or the process has died.</returns>
    public bool Keep(ReadOnlyMemory<byte> meta)
    {
        if (SaveFails())
        {
            return false;
        }

        node.Directory.SavedMeta = meta;
        return node.Lives();
    }

    private bool SaveFails() => world.TakesLoad && setup.Random.Chance(world.Scenario.Cluster!.SaveErrorPercent);

    private void Save(BootstrapRecord record)
    {
        _unsaved = SaveFails() ? record : null;
        if (_unsaved is null)
        {
            node.Directory.Bootstrap = record;
            Entry.Persisted(record);
        }
    }

    /// <summary>The process may die before any effect.</summary>
    private void CarryOut()
    {
        while (_unsaved is null && Entry.TryNextEffect(out var effect) && node.Lives())
        {
            world.Trace.Line($"{node.Name}", $"{effect}");
            switch (effect)
            {
                case PersistBootstrap persist:
                    Save(persist.Record);
                    break;
                case SendBootstrap send:
                    links.Send(send.To, new NodePacket.Bootstrap(node.Name, BootstrapCodec.Encode(send.Record)));
                    break;
                case Bootstrapped bootstrapped:
                    world.Checks.Meta.Entered(node.Name, bootstrapped.Record.Cluster);
                    entered(bootstrapped.Record);
                    break;
                case ClusterIsThere or NodeIsDrained:
                    // The product only logs these.
                    break;
                case NodeIsCopied when !world.Checks.AreOn:
                    // A recovery has barred it. The product's process stays, with no replica and no link.
                    node.Crash();
                    break;
                case RefuseBootstrap refusal when node.IsReadOnly && world.Scenario.Mixed?.RaiseAt is not null
                    && refusal.Reason.Contains("feature level", StringComparison.Ordinal):
                    // It has come before the upgrade has ended, and its operator tries again.
                    node.Crash();
                    world.Time.After(RetryPause, node.Start);
                    break;
                default:
                    throw new PropertyViolation(
                        Property.MetaState, $"{node.Name} is set up correctly, and yet reports {effect}");
            }
        }
    }
}
