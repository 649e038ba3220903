using ShardedKv.Actors.Status;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using Effects = System.Collections.Generic.IEnumerable<ShardedKv.Engine.Nodes.NodeEffect>;

namespace ShardedKv.Engine.Nodes;

/// <summary>Decides in which order the parts of a node learn what happens, and whether the node serves. The product's
/// node actor and the simulator both run this class, and only carry out its effects.</summary>
/// <remarks>An input does its work while its effects are enumerated. The caller must enumerate them once, and carry out
/// each before it takes the next, because a later step can depend on whether the disk took an earlier one. A queue
/// would need a stored continuation for each such step. The caller stops early only if its process has died.</remarks>
/// <typeparam name="TActor">Runs a replica.</typeparam>
/// <typeparam name="TAsker">Asks the node for something, and gets the answer.</typeparam>
internal sealed class NodeCore<TActor, TAsker>(
    NodeRecord self,
    ClusterEntry entry,
    ClusterNode<TAsker> cluster,
    NodeReplicas<TActor> replicas,
    NetworkHealth network,
    INodeSurroundings around)
    where TActor : class
{
    private NodeEffect.Admit _admission = new(Refusal: null);
    private bool _isRouting = !cluster.MayHaveBeenReplaced;
    private bool _isLeaving;

    // The disk has refused this record. The entry's later effects wait until it is saved.
    private BootstrapRecord? _unsaved;

    /// <summary>For reading. Its inputs go through <see cref="TellEntry"/>.</summary>
    public ClusterEntry Entry => entry;

    /// <summary>For reading. Its inputs go through <see cref="TellCluster"/>.</summary>
    public ClusterNode<TAsker> Cluster => cluster;

    /// <summary>The newest state of g0 that the node follows; null if it has none.</summary>
    public MetaState? Meta => entry.Meta;

    /// <summary>The node has stopped for good, and its replicas are closing.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Why the node does not serve; null if it does. It is cheaper than <see cref="Health"/>.</summary>
    public string? Obstacle => (HealthOf(cluster.WaitingFor, fragility: null) as NodeHealth.NotServing)?.Reason;

    /// <summary>The first input.</summary>
    /// <param name="saved">The state that the data directory has from the last run, if any.</param>
    /// <remarks>The entry must have been told it by <see cref="ClusterEntry.Recall"/> before any link was made.
    /// </remarks>
    public Effects Begin(MetaState? saved) =>
        Input(EntryEffects, () => saved is null ? [] : IfWanted(saved, () => Follow(saved)));

    /// <summary>Call once a second.</summary>
    public Effects Tick() => entry.IsHalted || IsClosed ? [] : Input(
        () => _unsaved is { } record ? Save(record) : [],
        EntryEffects,
        () => ClusterEffects(() =>
        {
            cluster.Links = around.Links;
            cluster.Tick();
        }),
        DirectNow,
        () => _isRouting ? [] : Route(),
        () => ReplicaEffects(replicas.Tick));

    /// <summary>Another node has said hello.</summary>
    /// <param name="call">The same hello; null if that node has no cluster.</param>
    public Effects PeerSeen(NodeHello hello, ClusterCall? call) => Input(
        () =>
        {
            entry.PeerSeen(hello);
            if (call is not null && entry.Histories.Own is not null)
            {
                entry.Called(call);
            }

            return EntryEffects();
        },
        () => call is { History: null } ? ClusterEffects(() => cluster.Greeted(hello.Node)) : []);

    public Effects PeerLost(NodeName peer) => TellEntry(node => node.PeerLost(peer));

    /// <summary>Another node has reported on itself. That has no effects before the next tick or step.</summary>
    public void Heard(NodeFacts report) => cluster.Heard(report);

    /// <summary>This node's own replica of g0 has applied a state.</summary>
    /// <remarks>A voter has left the meta group before its drain ends, but a read-only node may apply that end.
    /// </remarks>
    public Effects Applied(MetaState state) =>
        Input(() => self.IsReadOnly ? IfWanted(state, () => FollowApplied(state)) : FollowApplied(state));

    /// <summary>A recovery has given this node a state.</summary>
    public Effects Recovered(MetaState state) => Input(() => Adopt(state, MetaStateCodec.Encode(state)));

    public Effects Reported(ReplicaReport report)
    {
        var isElected = false;
        return Input(
            () => ReplicaEffects(() => isElected = replicas.Reported(report)),
            () => isElected ? [new NodeEffect.Elected(report.Group)] : [],
            () => isElected && report.Group == MetaState.MetaGroup ? DirectNow() : []);
    }

    /// <summary>Takes the next step of the controller, of this node's arrival and of its departure.</summary>
    public Effects Direct() => Input(DirectNow);

    /// <summary>An input that concerns only the node's entry, such as a founder's record.</summary>
    public Effects TellEntry(Action<ClusterEntry> input) => Input(() =>
    {
        input(entry);
        return EntryEffects();
    });

    /// <summary>An input that concerns only the node's dealings with g0, such as an operator's request.</summary>
    public Effects TellCluster(Action<ClusterNode<TAsker>> input) => Input(() => ClusterEffects(() => input(cluster)));

    /// <summary>The node is about to stop. It is no longer ready, but serves the requests that still come.</summary>
    public void Leave() => _isLeaving = true;

    /// <summary>Whether this stopping node may <see cref="Close"/> now.</summary>
    public DepartureVerdict Departure()
    {
        See();
        return cluster.Departure;
    }

    /// <summary>The other nodes hear of the stop before the stores close, which may take long, so that they send their
    /// requests elsewhere at once.</summary>
    public Effects Close() => Input(
        () =>
        {
            _isLeaving = IsClosed = true;
            return Admit();
        },
        () => [new NodeEffect.SayGoodbye()],
        () => ReplicaEffects(replicas.Stop));

    /// <summary>What a region that has restarted must be told again.</summary>
    public Effects RegionRestarted() => Input(Route, () => [_admission]);

    /// <summary>What this node can say of its health without asking another.</summary>
    /// <param name="ignoresRedundancy">A new node counts as serving before the cluster can lose another.</param>
    public NodeHealth Health(bool ignoresRedundancy = false)
    {
        See();
        var waitingFor = ignoresRedundancy && !cluster.MayHaveBeenReplaced ? null : cluster.WaitingFor;
        return HealthOf(waitingFor, network.WithFragility(cluster.Fragility));
    }

    /// <summary>Each step begins only when the effects of the one before have been carried out.</summary>
    private static Effects InOrder(params Func<Effects>[] steps) => steps.SelectMany(step => step());

    /// <summary>Any input can change whether the node takes requests, so each ends with that question.</summary>
    private Effects Input(params Func<Effects>[] steps) => InOrder([.. steps, Admit]);

    /// <summary>The region refuses at once what could only wait in vain.</summary>
    private Effects Admit()
    {
        var isDrained = entry.Drained is not null;
        var now = IsClosed
            ? new NodeEffect.Admit("this node has stopped")
            : new NodeEffect.Admit(entry.Refusal(isAlone: isDrained && around.View.There.Count == 0), isDrained);
        return now == _admission ? [] : [_admission = now];
    }

    /// <summary>Links come first, because a replica that starts needs them. Logins come after the cluster's step, which
    /// saves a state whose users have changed.</summary>
    private Effects Follow(MetaState state) => !entry.Follow(state) ? [] : InOrder(
        () => [new NodeEffect.Connect(state)],
        () => ReplicaEffects(() => replicas.Follow(state)),
        () => [new NodeEffect.TellReplicas(state)],
        Route,
        () => ClusterEffects(() => cluster.Follow(state)),
        () => [new NodeEffect.Publish(state)],
        DirectNow);

    /// <summary>A node that restarts after the meta group has lost its majority cannot apply its last states again. So
    /// a state is saved first if a recovery needs it: one with the first shard map, or with a new replica here, which
    /// the node would not start otherwise, although it may be the last copy of its shards. So is one in which
    /// a group goes on with a single voter. By an older state, that voter could give a vote back to a replica that is
    /// about to be deleted, and the group would stop for good.</summary>
    private Effects FollowApplied(MetaState state)
    {
        var hasFirstShardMap = !state.Configurations.IsEmpty && Meta is not { Configurations.IsEmpty: false };
        var hasNewReplica = state.DataGroups().SelectMany(group => state.Placements[group].Hosted)
            .Any(placed => placed.Node == self.Name && placed.Replica.Value >= (Meta?.NextReplica ?? 0));
        var hasLastVoter = state.Placements.Values.Any(placement => placement.Staying.Count() == 1
            && Meta?.Placements.GetValueOrDefault(placement.Group)?.Staying.SequenceEqual(placement.Staying) == false);
        var isNeeded = (hasFirstShardMap || hasNewReplica || hasLastVoter) && state.Version > (Meta?.Version ?? 0);
        return InOrder(
            () => isNeeded && entry.Copied is null ? [new NodeEffect.SaveState(MetaStateCodec.Encode(state))] : [],
            () => Follow(state));
    }

    /// <summary>A state from another node is saved before it is followed. A node that followed it and then forgot it
    /// would serve by an older one after its next start.</summary>
    private Effects Adopt(MetaState state, ReadOnlyMemory<byte> bytes)
    {
        var save = new NodeEffect.SaveState(bytes);
        return IfWanted(state, () => InOrder(() => [save], () => save.IsSaved ? Follow(state) : []));
    }

    /// <summary>The entry first checks that the state is newer, and that this node may be in it.</summary>
    private Effects IfWanted(MetaState state, Func<Effects> step) =>
        entry.MetaSeen(state) ? InOrder(EntryEffects, step) : EntryEffects();

    /// <summary>A node whose replicas may have been replaced could answer eventual reads from them. So its requests wait
    /// until it knows, and has stopped those replicas.</summary>
    private Effects Route()
    {
        _isRouting |= !cluster.MayHaveBeenReplaced && !replicas.Replicas.All.Any(replica => replica.IsLeaving);
        return _isRouting && Meta is { } state ? [new NodeEffect.Route(state)] : [];
    }

    private Effects DirectNow() => entry.IsHalted ? [] : ClusterEffects(() => cluster.Direct(around.Facts));

    private Effects Save(BootstrapRecord record)
    {
        var save = new NodeEffect.SaveBootstrap(record);
        yield return save;
        _unsaved = save.IsSaved ? null : record;
        if (save.IsSaved)
        {
            entry.Persisted(record);
        }
    }

    private Effects EntryEffects()
    {
        while (_unsaved is null && entry.TryNextEffect(out var effect))
        {
            Effects told = [new NodeEffect.OfEntry(effect)];
            var effects = effect switch
            {
                PersistBootstrap persist => Save(persist.Record),
                Bootstrapped entered => told.Concat(ReplicaEffects(() => replicas.Enter(entered.Record))),

                // The replicas here are no longer the cluster's, and nothing that they say may be heard.
                NodeIsCopied => told.Concat(ReplicaEffects(replicas.Stop)),
                _ => told,
            };
            foreach (var next in effects)
            {
                yield return next;
            }
        }
    }

    private Effects ClusterEffects(Action input)
    {
        See();
        input();
        while (cluster.TryNextEffect(out var effect))
        {
            // The replicas of a stopped history run, but it must not change its nodes or its groups any more.
            foreach (var next in effect is ClusterEffect.Adopt adopt ? Adopt(adopt.State, adopt.Bytes)
                : effect is ClusterEffect.Propose && entry.Histories.IsStopped ? []
                : [new NodeEffect.OfCluster(effect)])
            {
                yield return next;
            }
        }

        if (cluster.IsBusy)
        {
            yield return new NodeEffect.DirectSoon();
        }
    }

    private Effects ReplicaEffects(Action input)
    {
        input();
        while (replicas.TryNextEffect(out var effect))
        {
            yield return new NodeEffect.OfReplicas(effect);
        }
    }

    private void See() =>
        cluster.See(around.View with { Local = replicas.Replicas.Find(MetaState.MetaGroup)?.AsMetaReplica() });

    private NodeHealth HealthOf(string? waitingFor, string? fragility)
    {
        var (view, own) = (around.View, replicas.Replicas);
        var isMember = view.Bootstrap is not null;
        var health = _isLeaving
            ? new NodeHealth.NotServing("this node is stopping") { IsStopping = true }
            : HealthRules.Of(Meta, isMember, entry.WaitingFor, own.Leaderless, own.Behind, entry.IsOver)
                .ForRollouts(waitingFor, fragility);
        if (health is NodeHealth.NotServing missing && !_isLeaving && entry.IsOver is null
            && around.Isolation is { } isolation)
        {
            health = new NodeHealth.NotServing($"{missing.Reason}; {isolation}");
        }

        health = health.Behind(around.Fence);
        health = health is NodeHealth.Serving serving && Meta?.IsReadOnly(self.Name) == true
            ? HealthRules.OfReadOnly(serving, Meta, own, view.There.Contains)
            : health;
        return health is NodeHealth.Serving { IsCutOff: true } && entry.Histories.Displacement is { } displacement
            ? new NodeHealth.NotServing(displacement)
            : health;
    }
}
