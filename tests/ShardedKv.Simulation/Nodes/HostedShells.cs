using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Disks;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Nodes;

/// <summary>The replicas of one node: does what the product's <see cref="NodeReplicas{TActor}"/> decides, and what a crash leaves of them.</summary>
internal sealed class HostedShells(World world, SimulatedNode node, SeededRandom random)
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReadAgain = TimeSpan.FromMilliseconds(500);

    /// <summary>For an actor to stop, or a journal to be deleted.</summary>
    private static readonly TimeSpan EndMax = TimeSpan.FromMilliseconds(50);

    // Another one in each boot.
    private NodeReplicas<ReplicaShell>? _replicas;

    public IReadOnlyCollection<ReplicaShell> Shells => _replicas is { } running ? [.. running.Replicas.Actors.Where(shell => !shell.IsOver)] : [];

    public ReplicaShell? Find(GroupId group) => _replicas?.Replicas.Find(group)?.Actor is { IsOver: false } shell ? shell : null;

    public void Start()
    {
        _replicas = new NodeReplicas<ReplicaShell>(node.Name, node.Directory.Incarnation, node.Directory, isUnsynced: false, hasServer: false);
        if (world.Cluster is null)
        {
            TickLater();
        }
    }

    /// <summary>As the running process knows them.</summary>
    public LocalReplicas<ReplicaShell> Replicas => _replicas!.Replicas;

    /// <summary>Of the running process, for its <see cref="NodeCore{TActor, TAsker}"/>.</summary>
    public NodeReplicas<ReplicaShell> Hosting => _replicas!;

    /// <summary>Only where the meta group is a stand-in. Otherwise the node's core gives this input, and the ticks.
    /// </summary>
    public void Update(MetaState meta) => Input(replicas => replicas.Apply(meta));

    /// <summary>The process may die before the effect.</summary>
    public void CarryOut(HostingEffect effect)
    {
        if (effect is HostingEffect.TellHosted || node.Lives())
        {
            CarryOut(Hosting, effect);
        }
    }

    public void Crash()
    {
        foreach (var shell in Shells)
        {
            shell.End();
        }

        _replicas = null;
        foreach (var disk in node.Directory.Replicas)
        {
            LoseUnsynced(disk);
        }
    }

    /// <summary>A life is over.</summary>
    public void Stopped(ReplicaShell shell, ReplicaStops stop)
    {
        LoseUnsynced(shell.Disk);
        Input(replicas =>
        {
            replicas.Stopped(new ReplicaStopped(shell.Disk.Group, shell.Disk.Replica, stop.End, stop.Reason));
            replicas.Ended(shell);
        });
    }

    public void Repair()
    {
        foreach (var disk in node.Directory.Replicas.Where(disk => disk.NeedsRepair))
        {
            world.Trace.Line($"{node.Name}", $"repairs {disk}");
            disk.NeedsRepair = false;
            BeginAfter(TimeSpan.Zero, disk.Group);
        }
    }

    private void Input(Action<NodeReplicas<ReplicaShell>> input)
    {
        if (_replicas is { } replicas)
        {
            input(replicas);
            while (_replicas == replicas && replicas.TryNextEffect(out var effect))
            {
                CarryOut(effect);
            }
        }
    }

    private void CarryOut(NodeReplicas<ReplicaShell> replicas, HostingEffect effect)
    {
        switch (effect)
        {
            case HostingEffect.Record record:
                if (node.Directory.Find(record.Hosted.Group) is null)
                {
                    var made = new ReplicaDisk(record.Hosted.Group, record.Hosted.Replica, record.Hosted.Initial);
                    if (node.Cluster is not null && world.Checks.AreOn)
                    {
                        MembersCheck.Created(made, world.Disks.Of(made.Group));
                    }

                    node.Directory.Add(made);
                    world.Disks.Add(made);
                }

                replicas.Recorded(record);
                break;
            case HostingEffect.Begin begin:
                Begin(replicas, node.Directory.Find(begin.Group)!, begin.CampaignsFirst && node.Cluster is not null);
                break;
            case HostingEffect.BeginLater later:
                // When is the product's to say, and any time must do.
                BeginAfter(random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2)), later.Group);
                break;
            case HostingEffect.Stop<ReplicaShell> stop:
                stop.Actor.End();
                Later(() => Input(running => running.Ended(stop.Actor)));
                break;
            case HostingEffect.RemoveJournal { Hosted: var hosted }:
                var disk = node.Directory.Find(hosted.Group)!;
                world.Trace.Line($"{node.Name}", $"removes {disk}");

                // A read-only replica or a standby may go while it is still a learner, because nothing rests on it.
                if (world.Checks.AreOn && !node.IsReadOnly && !world.Checks.ReadOnly.OnlyLearns(disk.Replica))
                {
                    MembersCheck.Removes(world, disk);
                }

                node.Directory.Empty(disk);
                Later(() => Input(running => running.JournalRemoved(hosted.Group, hosted.Replica, isGone: !random.Chance(world.Disk.ReadErrorPercent))));
                break;
            case HostingEffect.Remove remove:
                node.Directory.Remove(node.Directory.Find(remove.Group)!);
                replicas.Removed();
                break;
            case HostingEffect.StayDown or HostingEffect.MarkUnsynced or HostingEffect.TellHosted:
                // An operator repairs the disk, and everybody looks for himself.
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    private void Begin(NodeReplicas<ReplicaShell> replicas, ReplicaDisk disk, bool campaignsFirst)
    {
        if (disk.NeedsRepair)
        {
            return;
        }

        if (random.Chance(world.Disk.ReadErrorPercent))
        {
            world.Trace.Line($"{node.Name}", $"cannot read {disk}");
            BeginAfter(ReadAgain, disk.Group);
            return;
        }

        var shell = new ReplicaShell(world, node, disk, random.NextUInt64());
        replicas.Started(disk.Group, shell);
        shell.Begin(campaignsFirst);
    }

    private void TickLater() => world.Time.After(TickInterval, node.OfThisBoot(() =>
    {
        Input(replicas => replicas.Tick());
        TickLater();
    }));

    private void BeginAfter(TimeSpan pause, GroupId group) => world.Time.After(pause, node.OfThisBoot(() => Input(replicas => replicas.RestartDue(group))));

    private void Later(Action action) => world.Time.After(random.UpTo(EndMax), node.OfThisBoot(action));

    private void LoseUnsynced(ReplicaDisk disk)
    {
        disk.Journal.Crash(random.Next(disk.Journal.Pendings + 1), torn: random.Chance(world.Disk.TornPercent));
        disk.Store.Crash(random.Next(disk.Store.Unsynced + 1));
        world.Checks.Crashed(disk);
    }
}
