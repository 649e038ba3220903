using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using Effects = System.Collections.Generic.IEnumerable<ShardedKv.Engine.Nodes.NodeEffect>;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Coordinates the three state machines of a node: its cluster membership (<see cref="ClusterEntry"/>), its dealings
/// with the meta group (<see cref="ClusterNode{TAsker}"/>) and its replicas (<see cref="NodeReplicas{TActor}"/>). It
/// decides in which order they see each event, and whether the node serves requests.
/// </summary>
/// <remarks>
/// <para>The class does no I/O and is not thread-safe. The node actor and the simulator both run it, and only perform
/// its effects. They call <see cref="Begin"/> first, then <see cref="Tick"/> once a second and the other inputs as
/// events arrive, and <see cref="Close"/> to stop.</para>
/// <para>An input is lazy: it does its work while its effects are enumerated. The caller must enumerate them exactly
/// once, and perform each effect before it takes the next, because a later step can depend on whether an earlier disk
/// write succeeded. A queue would need a stored continuation for each such step. The caller stops early only if its
/// process has died.</para>
/// <para>A state from another node is saved before it is applied. While a bootstrap record is unsaved, the later
/// effects of <see cref="Entry"/> are held back. Every input that returns effects ends by checking whether the region
/// may accept requests.</para>
/// </remarks>
/// <typeparam name="TActor">The handle of the actor that runs a replica.</typeparam>
/// <typeparam name="TAsker">The handle of a caller that waits for an answer from the node.</typeparam>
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

    // The record that could not be saved. Each tick retries it, and the entry's later effects wait until then.
    private BootstrapRecord? _unsaved;

    /// <summary>
    /// The node's cluster membership. Pass inputs to it through <see cref="TellEntry"/>, so that their effects are
    /// performed.
    /// </summary>
    public ClusterEntry Entry => entry;

    /// <summary>
    /// The node's dealings with the meta group. Pass inputs to it through <see cref="TellCluster"/>, so that their
    /// effects are performed.
    /// </summary>
    public ClusterNode<TAsker> Cluster => cluster;

    /// <summary>The newest state of the meta group that the node has applied. Null until the first one.</summary>
    public MetaState? Meta => entry.Meta;

    /// <summary>True once the node has stopped for good. Its replicas may still be closing.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Why the node does not serve; null if it does. It is cheaper than <see cref="Health"/>.</summary>
    public string? NotServingReason => (HealthOf(cluster.WaitingFor, fragility: null) as NodeHealth.NotServing)?.Reason;

    /// <summary>Starts the node. This must be the first input.</summary>
    /// <remarks>
    /// The caller must already have passed that state to <see cref="ClusterEntry.RestoreHistory"/>, before it created
    /// any link.</remarks>
    /// <param name="saved">The state that the previous run saved in the data directory, if any.</param>
    public Effects Begin(MetaState? saved) => Input(
        () =>
        {
            if (around.View.Bootstrap is not null)
            {
                cluster.Upgrade.Restarted(saved);
            }

            replicas.SetHeld(cluster.Upgrade.IsListening);
            return EntryEffects();
        },
        () => saved is null ? [] : IfAccepted(saved, () => Apply(saved)));

    /// <summary>Call once a second.</summary>
    public Effects Tick() => entry.IsHalted || IsClosed ? [] : Input(
        () => _unsaved is { } record ? Save(record) : [],
        EntryEffects,
        () => ClusterEffects(() =>
        {
            cluster.Links = around.Links;
            cluster.Tick();
        }),
        ReleaseReplicas,
        ReconcileNow,
        () => _isRouting ? [] : Route(),
        () => ReplicaEffects(replicas.Tick));

    /// <summary>Handles a hello from another node.</summary>
    /// <param name="call">The cluster and history in the same hello, or null if that node has no cluster.</param>
    public Effects PeerSeen(NodeHello hello, ClusterCall? call) => Input(
        () =>
        {
            entry.PeerSeen(hello);
            if (call is not null && entry.Histories.Own is not null)
            {
                entry.HandleCall(call);
            }

            return EntryEffects();
        },
        () => cluster.Upgrade.IsOpen ? [] : ClusterEffects(() => cluster.Upgrade.PeerSeen(hello.Node.Name)));

    public Effects PeerLost(NodeName peer) => TellEntry(node => node.PeerLost(peer));

    /// <summary>Records another node's report about itself.</summary>
    public Effects RecordReport(NodeFacts report) => TellCluster(node => node.RecordReport(report));

    /// <summary>Handles a state that this node's own replica of the meta group has applied.</summary>
    /// <remarks>
    /// A read-only node checks the state first, because its replica may apply the end of the node's own drain. A voter
    /// has left the meta group before its drain ends.
    /// </remarks>
    public Effects Applied(MetaState state) =>
        Input(() => self.IsReadOnly
            ? IfAccepted(state, () => ApplyFromLocalReplica(state))
            : ApplyFromLocalReplica(state));

    /// <summary>Saves and applies the state that a recovery has produced.</summary>
    public Effects Recovered(MetaState state) => Input(() => Adopt(state, MetaStateCodec.Encode(state)));

    /// <summary>
    /// Handles a report from a local replica. A new leader of the meta group runs the controller at once.
    /// </summary>
    public Effects Reported(ReplicaReport report)
    {
        var isElected = false;
        return Input(
            () => ReplicaEffects(() => isElected = replicas.Reported(report)),
            () => isElected ? [new NodeEffect.Elected(report.Group)] : [],
            () => isElected && report.Group == MetaState.MetaGroup ? ReconcileNow() : []);
    }

    /// <summary>Runs the next step of the controller, of the readiness check and of a graceful shutdown.</summary>
    public Effects Reconcile() => Input(ReconcileNow);

    public Effects ControllerAnswered(ControllerOutput output) =>
        TellCluster(node => node.ControllerAnswered(output, around.Facts));

    /// <summary>Runs an input that concerns only <see cref="Entry"/>, such as a received bootstrap record.</summary>
    public Effects TellEntry(Action<ClusterEntry> input) => Input(() =>
    {
        input(entry);
        return EntryEffects();
    });

    /// <summary>Runs an input that concerns only <see cref="Cluster"/>, such as an operator's request.</summary>
    public Effects TellCluster(Action<ClusterNode<TAsker>> input) => Input(() => ClusterEffects(() => input(cluster)));

    /// <summary>Marks the node as stopping. It then reports that it is not ready, but still serves requests.</summary>
    public void BeginShutdown() => _isLeaving = true;

    /// <summary>Decides whether this stopping node may <see cref="Close"/> now.</summary>
    public ShutdownDecision CheckShutdown()
    {
        RefreshView();
        return cluster.Departure;
    }

    /// <summary>
    /// Stops the node for good. The other nodes are told before the stores close, which may take long, so that they
    /// send their requests elsewhere at once.
    /// </summary>
    public Effects Close() => Input(
        () =>
        {
            _isLeaving = IsClosed = true;
            return UpdateAdmission();
        },
        () => [new NodeEffect.SayGoodbye()],
        () => ReplicaEffects(replicas.Stop));

    /// <summary>Repeats the routing state and the admission decision for a region that has restarted.</summary>
    public Effects RegionRestarted() => Input(Route, () => [_admission]);

    /// <summary>Returns the node's health as far as the node can judge it without asking other nodes.</summary>
    /// <param name="ignoresRedundancy">If true, a new node counts as serving even before the cluster can afford to lose
    /// another node.</param>
    public NodeHealth Health(bool ignoresRedundancy = false)
    {
        RefreshView();
        var waitingFor = ignoresRedundancy && !cluster.MayHaveBeenReplaced ? null : cluster.WaitingFor;
        var warning = cluster.RedundancyWarning(TooFewVoters, replicas.Replicas.KnowsLeader);
        return HealthOf(waitingFor, network.WithFragility(warning));
    }

    /// <summary>Returns the voters of a group that this node leads, if they are too few to lose one. The placement may
    /// have more, which do not vote yet.</summary>
    private IReadOnlyCollection<ReplicaId>? TooFewVoters(GroupId group) =>
        replicas.Replicas.Find(group) is { Leads: true, Members.Voters: { Length: < GroupSizes.TolerantMin } voters }
            ? voters
            : null;

    /// <summary>Each step begins only when the effects of the one before have been carried out.</summary>
    private static Effects InOrder(params Func<Effects>[] steps) => steps.SelectMany(step => step());

    /// <summary>
    /// Runs the steps of an input, and then <see cref="UpdateAdmission"/>, because any input can change whether the
    /// node accepts requests.
    /// </summary>
    private Effects Input(params Func<Effects>[] steps) => InOrder([.. steps, UpdateAdmission]);

    /// <summary>
    /// Tells the region when the node starts or stops refusing requests. The region then fails requests at once that
    /// could otherwise only time out.
    /// </summary>
    private Effects UpdateAdmission()
    {
        var isDrained = entry.DrainedReason is not null;
        var now = IsClosed
            ? new NodeEffect.Admit("this node has stopped")
            : new NodeEffect.Admit(
                entry.Refusal(isAlone: isDrained && around.View.Reachable.Count == 0) ?? cluster.Upgrade.Refusal,
                isDrained);
        return now == _admission ? [] : [_admission = now];
    }

    /// <summary>
    /// Applies a new state to all parts of the node. Links are created first, because a starting replica needs them.
    /// The state is published for logins only after <see cref="Cluster"/> has seen it, because that step saves a state
    /// whose users have changed.
    /// </summary>
    private Effects Apply(MetaState state) => !entry.Apply(state) ? [] : InOrder(
        () => [new NodeEffect.Connect(state)],
        () => ReplicaEffects(() => replicas.Apply(state)),
        () => [new NodeEffect.TellReplicas(state)],
        Route,
        () => ClusterEffects(() => cluster.ApplyState(state)),
        ReleaseReplicas,
        () => [new NodeEffect.Publish(state)],
        ReconcileNow);

    private Effects ReleaseReplicas() => ReplicaEffects(() => replicas.SetHeld(cluster.Upgrade.IsListening));

    /// <summary>
    /// Applies a state from the local replica of the meta group, and saves it first if the node could not do without
    /// it.
    /// </summary>
    /// <remarks>
    /// <para>A node that restarts after the meta group has lost its majority cannot apply its last states again. Three
    /// kinds of state are therefore saved. A recovery needs the state with the first shard map. It also needs a state
    /// that places a new replica here, which the node would otherwise not start, although it may be the last copy of
    /// its shards.</para>
    /// <para>The third is a state in which a group continues with a single voter. With an older state, that voter could
    /// give a vote back to a replica that is about to be deleted, and the group would stop for good.</para>
    /// </remarks>
    private Effects ApplyFromLocalReplica(MetaState state)
    {
        var hasFirstShardMap = !state.Configurations.IsEmpty && Meta is not { Configurations.IsEmpty: false };
        var hasNewReplica = state.DataGroups().SelectMany(group => state.Placements[group].Hosted)
            .Any(placed => placed.Node == self.Name && placed.Replica.Value >= (Meta?.NextReplica ?? 0));
        var hasLastVoter = state.Placements.Values.Any(placement => placement.Staying.Count() == 1
            && Meta?.Placements.GetValueOrDefault(placement.Group)?.Staying.SequenceEqual(placement.Staying) == false);
        var isNeeded = (hasFirstShardMap || hasNewReplica || hasLastVoter) && state.Version > (Meta?.Version ?? 0);
        return InOrder(
            () => isNeeded && entry.CopiedReason is null
                ? [new NodeEffect.SaveState(MetaStateCodec.Encode(state))]
                : [],
            () => Apply(state));
    }

    /// <summary>
    /// Saves a state from another node, and applies it only if the save succeeded. Otherwise the node could fall back
    /// to an older state after its next start.
    /// </summary>
    private Effects Adopt(MetaState state, ReadOnlyMemory<byte> bytes)
    {
        var save = new NodeEffect.SaveState(bytes);
        return state.IsBelowOldestLevel
            ? []
            : IfAccepted(state, () => InOrder(() => [save], () => save.IsSaved ? Apply(state) : []));
    }

    /// <summary>Runs <paramref name="step"/> only if <see cref="ClusterEntry.CheckState"/> accepts the state.</summary>
    private Effects IfAccepted(MetaState state, Func<Effects> step) =>
        entry.CheckState(state) ? InOrder(EntryEffects, step) : EntryEffects();

    /// <summary>
    /// Passes the current state to the region, once routing is safe. A node whose replicas may have been replaced could
    /// answer eventual reads from stale data. Its requests therefore wait until it knows which replicas were replaced,
    /// and has stopped them.
    /// </summary>
    private Effects Route()
    {
        _isRouting |= !cluster.MayHaveBeenReplaced && !replicas.Replicas.All.Any(replica => replica.IsLeaving);
        return _isRouting && Meta is { IsBelowOldestLevel: false } state ? [new NodeEffect.Route(state)] : [];
    }

    private Effects ReconcileNow() => entry.IsHalted ? [] : ClusterEffects(() => cluster.Reconcile(around.Facts));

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

                // Another process has taken over these replicas, so they must stop sending messages.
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
        RefreshView();
        input();
        while (cluster.TryNextEffect(out var effect))
        {
            // The replicas of a stopped history keep running, but it must no longer change its nodes or groups.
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

    private void RefreshView() =>
        cluster.SetView(around.View with { Local = replicas.Replicas.Find(MetaState.MetaGroup)?.AsMetaReplica() });

    private NodeHealth HealthOf(string? waitingFor, string? fragility)
    {
        var (view, own) = (around.View, replicas.Replicas);
        var isMember = view.Bootstrap is not null;
        var obstacle = entry.ExitReason ?? cluster.Upgrade.Refusal
            ?? (cluster.Upgrade.WaitingFor is { } level ? $"waiting for {level}" : null);
        var health = _isLeaving
            ? new NodeHealth.NotServing("this node is stopping") { IsStopping = true }
            : HealthRules.Of(Meta, isMember, entry.WaitingFor, own.Leaderless, own.Behind, obstacle)
                .ForRollouts(waitingFor, fragility);
        if (health is NodeHealth.NotServing missing && !_isLeaving && entry.ExitReason is null
            && around.Isolation is { } isolation)
        {
            health = new NodeHealth.NotServing($"{missing.Reason}; {isolation}");
        }

        health = health.WithFence(around.Fence);
        health = health is NodeHealth.Serving serving && Meta?.IsReadOnly(self.Name) == true
            ? HealthRules.OfReadOnly(serving, Meta, own, view.Reachable.Contains)
            : health;
        return health is NodeHealth.Serving { IsCutOff: true } && entry.Histories.Displacement is { } displacement
            ? new NodeHealth.NotServing(displacement)
            : health;
    }
}
