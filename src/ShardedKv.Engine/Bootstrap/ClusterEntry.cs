using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Tracks this node's membership in a cluster: how the node gets in, which state of the meta group it has applied, and
/// whether it must stop taking part.
/// </summary>
/// <remarks>
/// <para>A bootstrap node helps to create the cluster through a <see cref="Bootstrapper"/>. Any other node joins
/// through a <see cref="Joiner"/>. At most one of the two is active. A bootstrap node without a record switches to
/// joining when it finds that the cluster exists without its data directory, and never switches back. A sole bootstrap
/// node may first have neither, while it listens for an existing cluster (see <see cref="IsListening"/>).</para>
/// <para>The version of <see cref="Meta"/> only increases. <see cref="CopiedReason"/>, <see cref="OutdatedReason"/> and
/// <see cref="DrainedReason"/> are each set at most once, and stay set until the process exits.</para>
/// <para>The owner first calls <see cref="RestoreHistory"/> if the disk has a saved state. It then passes in hellos,
/// bootstrap records and states as they arrive. A state from another node goes through <see cref="CheckState"/>, is
/// saved, and then goes to <see cref="Apply"/>. After the constructor and after each input, the owner performs the
/// effects from <see cref="TryNextEffect"/> in order, and answers a <see cref="PersistBootstrap"/> with
/// <see cref="Persisted"/>.</para>
/// <para>The class does no I/O and is not thread-safe. The node actor drives it through <c>NodeCore</c>.</para>
/// </remarks>
internal sealed class ClusterEntry
{
    private readonly NodeRecord self;
    private readonly string directory;
    private readonly Queue<BootstrapEffect> effects = [];
    private readonly ImmutableArray<NodeName> bootstrapNodes;
    private readonly ClusterId candidate;
    private readonly bool restoresOnStart;
    private Bootstrapper? bootstrapper;
    private Joiner? joiner;

    // The existing cluster whose hello stopped this node from creating a new one.
    private ClusterId? calledBy;

    /// <param name="bootstrapNodes">The bootstrap nodes, in the order of the settings.</param>
    /// <param name="kept">The record in this node's data directory, or null if it has none.</param>
    /// <param name="candidate">The ID to use if this node creates the cluster.</param>
    /// <param name="directory">The path of the data directory, for messages to the operator.</param>
    /// <param name="listens">If true, a sole bootstrap node creates no cluster before <see cref="StopListening"/> is
    /// called.</param>
    /// <param name="history">What the data directory records about the node's history, or null if it has
    /// nothing.</param>
    /// <param name="restoresOnStart">True if this node's settings ask for a new cluster to begin with a
    /// restore.</param>
    public ClusterEntry(
        NodeRecord self, ImmutableArray<NodeName> bootstrapNodes, BootstrapRecord? kept, ClusterId candidate,
        string directory,
        bool listens = false, HistoryStart? history = null, bool restoresOnStart = false)
    {
        (this.self, this.bootstrapNodes, this.candidate) = (self, bootstrapNodes, candidate);
        (this.directory, this.restoresOnStart) = (directory, restoresOnStart);
        Histories = new KnownHistories(self, directory, history ?? new(null, HasReplicas: false), effects.Enqueue)
        {
            RestoresOnStart = restoresOnStart,
        };
        var isNamed = bootstrapNodes.Contains(self.Name) && !(self.IsReadOnly && kept is null);
        WaitingFor = isNamed
            ? "the other bootstrap nodes"
            : $"the cluster of {string.Join(", ", bootstrapNodes)} to admit this node";

        if (listens && kept is null && isNamed && bootstrapNodes.Length == 1)
        {
            IsListening = true;
            WaitingFor = "calls from an existing cluster, before it creates a new one";
        }
        else if (isNamed && (kept is null || kept.Find(self.Name)?.Incarnation == self.Incarnation))
        {
            // A wiped node that rejoined as a new node is still listed in the settings. Its record does not name its
            // incarnation, so it takes the other branch.
            bootstrapper = new Bootstrapper(self, bootstrapNodes, kept, candidate, restoresOnStart);
            DrainBootstrapperEffects();
        }
        else
        {
            joiner = new Joiner(self, kept);
            if (kept is not null)
            {
                Enter(kept);
            }
        }
    }

    /// <summary>This node's history, and the other histories that it has encountered.</summary>
    public KnownHistories Histories { get; }

    /// <summary>What the node waits for before it can serve, as text that follows "waiting for".</summary>
    public string WaitingFor { get; private set; }

    /// <summary>The newest state of the meta group that the node has applied. Null until the first one.</summary>
    public MetaState? Meta { get; private set; }

    /// <summary>The message that says that this node was drained from the cluster. Null if it was not.</summary>
    public string? DrainedReason { get; private set; }

    /// <summary>
    /// The message that says that another process runs with a copy of this data directory. Null unless a peer has
    /// reported that. It stays set until this process exits, because this copy lacks the writes that were acknowledged
    /// in the meantime.
    /// </summary>
    public string? CopiedReason { get; private set; }

    /// <summary>
    /// The message that says that this version does not support the cluster's feature level. Null unless the node has
    /// seen such a state. Only a start with a newer version clears it.
    /// </summary>
    public string? OutdatedReason { get; private set; }

    /// <summary>The reason why this node no longer takes part in the cluster, or null if there is none.</summary>
    public string? ExitReason => CopiedReason ?? Histories.StopReason ?? OutdatedReason ?? DrainedReason;

    /// <summary>
    /// True if the node is a copy or its history has stopped. It then neither runs the controller nor joins a cluster.
    /// </summary>
    public bool IsHalted => CopiedReason is not null || Histories.IsStopped;

    /// <summary>
    /// True while a sole bootstrap node delays creating a cluster, so that members of an existing cluster can contact
    /// it first. <see cref="StopListening"/> ends the delay.
    /// </summary>
    public bool IsListening { get; private set; }

    private BootstrapRecord? Record => joiner is null ? bootstrapper?.Record : joiner.Record;

    /// <summary>Returns the reason to refuse requests at once, or null if they may be routed or queued.</summary>
    /// <param name="isAlone">True if no other node is reachable, so a drained node cannot forward requests.</param>
    public string? Refusal(bool isAlone) =>
        CopiedReason ?? Histories.StopReason ?? OutdatedReason ?? (isAlone ? DrainedReason : null);

    /// <summary>Passes a peer's hello to the <see cref="Bootstrapper"/>, if this node has one.</summary>
    public void PeerSeen(NodeHello hello)
    {
        Histories.PeerSeen(hello.Node);
        bootstrapper?.PeerSeen(hello);
        DrainBootstrapperEffects();
    }

    /// <summary>
    /// Ends the wait for an existing cluster. If the node is still listening, it now creates a new cluster.
    /// </summary>
    public void StopListening()
    {
        if (IsListening)
        {
            IsListening = false;
            bootstrapper = new Bootstrapper(self, bootstrapNodes, kept: null, candidate, restoresOnStart);
            DrainBootstrapperEffects();
        }
    }

    /// <summary>
    /// Handles a hello from a member of any cluster, whether or not it came over a link. A node that has a cluster
    /// compares histories. A node that was about to create a cluster joins the caller's instead.
    /// </summary>
    /// <returns>True if this node joins the caller's cluster, and so needs a link to the caller.</returns>
    public bool HandleCall(ClusterCall call)
    {
        if ((call.Callee ?? self.Name) != self.Name)
        {
            return false;
        }

        if (Record is { } record)
        {
            Histories.Meet(MeetingOf(call, record));
        }

        if (Record is not null || call.IsStopped)
        {
            return false;
        }

        // Hellos from the other bootstrap nodes reach the bootstrapper through PeerSeen.
        var mayFound = IsListening || (bootstrapper is { IsPersisting: false } && bootstrapNodes[0] == self.Name);
        if (mayFound && !bootstrapNodes.Contains(call.From))
        {
            (IsListening, bootstrapper, joiner, calledBy) = (false, null, new Joiner(self, null), call.Cluster);
            AwaitAdmission(new ClusterIsThere(call.From, call.Cluster));
        }

        return calledBy == call.Cluster;
    }

    /// <summary>
    /// Returns whether to tell the caller that its cluster was created by accident, in place of this node's older one.
    /// A process that created its own cluster never objects, because it knows that its cluster is the newer one.
    /// </summary>
    public bool ShouldObjectTo(ClusterCall call) => !IsHalted && Record is { } record && record.Cluster != candidate
        && bootstrapNodes.IndexOf(self.Name) == 0 && call.MistakesForItsOwn(self, record.Cluster);

    /// <summary>
    /// Restores the history from the state that the previous run saved. Call it before the node contacts any peer.
    /// </summary>
    /// <remarks>
    /// An earlier release also saved the state of a recovery that excluded this node. Such a state belongs to another
    /// history, and is ignored.
    /// </remarks>
    public void RestoreHistory(MetaState saved)
    {
        if (saved.Recovery?.Bars(self.Name, self.Incarnation) != true)
        {
            Histories.ApplyState(saved);
        }
    }

    /// <summary>Call when a peer is no longer reachable.</summary>
    public void PeerLost(NodeName peer)
    {
        Histories.PeerLost(peer);
        bootstrapper?.PeerLost(peer);
    }

    /// <summary>Handles the bootstrap record that a peer has sent.</summary>
    public void BootstrapReceived(NodeName from, BootstrapRecord record)
    {
        bootstrapper?.BootstrapReceived(from, record);
        DrainBootstrapperEffects();
    }

    /// <summary>Call when the record of the last <see cref="PersistBootstrap"/> is durable.</summary>
    public void Persisted(BootstrapRecord record)
    {
        if (joiner is null)
        {
            bootstrapper!.Persisted();
            DrainBootstrapperEffects();
        }
        else
        {
            joiner.Persisted(record);
            Enter(record);
        }
    }

    /// <summary>Handles a peer's report that another process already runs under this node's name.</summary>
    /// <param name="peer">The node that is connected to the other process.</param>
    /// <param name="bootstrapNodes">The other process.</param>
    public void NameTaken(NodeName peer, NameClaim bootstrapNodes)
    {
        if (CopiedReason is not null)
        {
            return;
        }

        var other = $"{peer} is connected to another process that runs as {self.Name}, at {bootstrapNodes.Address}";
        if (bootstrapNodes.Incarnation == self.Incarnation)
        {
            // Both processes have the same incarnation, so it is impossible to tell which one is the original.
            CopiedReason =
                $"{other} with a copy of the same data directory. Stop this process and move {directory} away. To "
                + "keep this process instead, stop the other one and restart this one. "
                + "An additional node needs its own name and an empty data directory";
            effects.Enqueue(new NodeIsCopied(CopiedReason));
        }
        else
        {
            // The other process has its own data directory, so it blocks this one only until it exits.
            Refuse($"{other}: stop that process, or give this node a different name");
        }
    }

    /// <summary>
    /// Checks a state of the meta group before the node applies it. The state comes from another node, from the disk,
    /// from a recovery, or from the replica of a read-only node. The check can also complete a join, or find that the
    /// node is drained or outdated.
    /// </summary>
    /// <returns>True if the caller should save the state and then pass it to <see cref="Apply"/>. False if the state
    /// is not newer, belongs to another cluster or history or needs a newer version, or if <see cref="Joiner"/> refuses
    /// it.</returns>
    public bool CheckState(MetaState meta)
    {
        // Applying the state of another history would delete replicas that may have the only copies of some writes.
        if (!IsNewer(meta) || (meta.Cluster == Record?.Cluster && !Histories.Meet(meta)))
        {
            return false;
        }

        if (Record is { } own && own.Cluster != meta.Cluster)
        {
            Refuse($"a peer sent the state of cluster {meta.Cluster}, but this node belongs to cluster {own.Cluster}");
            return false;
        }

        if (meta.FeatureLevel > FeatureLevels.Known)
        {
            if (OutdatedReason is null)
            {
                OutdatedReason =
                    $"the cluster is at feature level {meta.FeatureLevel}, but this version supports only levels up to "
                    + $"{FeatureLevels.Known}: start {self.Name} with the version that the other nodes run";
                effects.Enqueue(new ProgramIsOutdated(OutdatedReason));
            }

            return false;
        }

        if (Registration.IsDrained(meta, self))
        {
            // A drained node still applies the state, which tells it that its replicas are to be removed.
            if (DrainedReason is null)
            {
                DrainedReason = Registration.Refusal(meta, self)!;
                effects.Enqueue(new NodeIsDrained(DrainedReason));
            }

            return true;
        }

        if (joiner is null && Record is null && !IsFounderIn(meta))
        {
            // The cluster exists, but was not created with this data directory. The node joins as a new node.
            (IsListening, bootstrapper, joiner) = (false, null, new Joiner(self, null));
            WaitingFor =
                "the cluster to admit this node as a new node, because its data directory is empty; "
                + "the meta group needs a leader for that";
        }

        if (Record is null && KnownHistories.FewVotersOf(meta).Any(
            voter => voter.Node == self.Name && voter.Incarnation != self.Incarnation && !voter.IsLeaving))
        {
            WaitingFor = HistoryTexts.EmptyVoter(self.Name);
        }

        return joiner is null || Join(joiner, meta);
    }

    /// <summary>
    /// Makes a state current. It either comes from this node's own replica of the meta group, or has passed
    /// <see cref="CheckState"/>.
    /// </summary>
    /// <returns>False if the state was ignored, because it is not newer than <see cref="Meta"/> or because this node is
    /// a copy.</returns>
    public bool Apply(MetaState meta)
    {
        if (CopiedReason is not null || !IsNewer(meta))
        {
            return false;
        }

        Meta = meta;
        Histories.ApplyState(meta);
        return true;
    }

    public bool TryNextEffect([NotNullWhen(true)] out BootstrapEffect? effect) => effects.TryDequeue(out effect);

    private bool IsNewer(MetaState meta) => Meta is null || meta.Version > Meta.Version;

    /// <summary>Returns whether this data directory holds one of the meta group's founding replicas.</summary>
    /// <remarks>
    /// Any other replica is not enough: the controller may place one on a new node before that node has heard from the
    /// cluster, and nobody sends such a node the founders' record.
    /// </remarks>
    private bool IsFounderIn(MetaState meta) => meta.Placements[MetaState.MetaGroup] is var placement
        && placement.Replicas.Any(replica => replica.Node == self.Name && replica.Incarnation == self.Incarnation
            && placement.Founders.Contains(replica.Replica));

    private bool Join(Joiner newcomer, MetaState meta)
    {
        if (newcomer.MetaSeen(meta) is { } record)
        {
            effects.Enqueue(new PersistBootstrap(record));
        }

        if (newcomer.Refusal is { } refusal)
        {
            Refuse(refusal);
        }

        return newcomer.Refusal is null;
    }

    private void DrainBootstrapperEffects()
    {
        while (bootstrapper is not null && bootstrapper.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case Bootstrapped bootstrapped:
                    Enter(bootstrapped.Record);
                    break;
                case ClusterIsThere there:
                    AwaitAdmission(there);
                    break;
                case RefuseBootstrap refuse when Record is null:
                    Refuse(refuse.Reason);
                    break;
                case RefuseBootstrap refuse:
                    effects.Enqueue(new DistrustPeer(refuse.Reason));
                    break;
                default:
                    effects.Enqueue(effect);
                    break;
            }
        }
    }

    /// <summary>
    /// Collects the evidence that the history rules need to decide whether this node's cluster must stop for the
    /// caller's.
    /// </summary>
    /// <remarks>
    /// <para>A hello shows that a cluster was created by accident only to its founder, if that has the address at which
    /// the caller knew a member, and to a node whose first bootstrap node objects. Any other hello may be the result of
    /// an address that has passed to another store.</para>
    /// <para>The process that created the cluster needs no clock to know that its cluster is the newer one: a caller
    /// that knew another node at this address must have known it earlier.</para>
    /// </remarks>
    private Meeting MeetingOf(ClusterCall call, BootstrapRecord record)
    {
        var isFounderInItsPlace = record.Members is [var founder, ..] && founder.Incarnation == self.Incarnation
            && founder.Address == self.Address && call.CalleeAddress == self.Address;
        var isObjection = call.ObjectedAt is not null && bootstrapNodes.IndexOf(call.From) == 0;
        var isInPlaceOfVoter = self.IsReadOnly && Meta?.VotingNodes.ContainsKey(call.From) == true
            && call.Report.History.IsRestored;
        return new Meeting(call.Report)
        {
            IsWhereOwnClusterIsExpected = isFounderInItsPlace || isObjection || isInPlaceOfVoter,
            IsKnownOlder = isFounderInItsPlace && record.Cluster == candidate,
            IsForThisNode = true,
            Peer = call.Incarnation,
        };
    }

    private void AwaitAdmission(ClusterIsThere there)
    {
        WaitingFor = $"cluster {there.Cluster} to admit this node as a new node, because its data directory is empty";
        effects.Enqueue(there);
    }

    private void Enter(BootstrapRecord record)
    {
        WaitingFor = "the meta group's first configuration";
        Histories.Enter(record.Cluster);
        effects.Enqueue(new Bootstrapped(record));
    }

    private void Refuse(string reason)
    {
        var waitingFor = $"an operator: {reason}";
        if (waitingFor != WaitingFor)
        {
            WaitingFor = waitingFor;
            effects.Enqueue(new RefuseBootstrap(reason));
        }
    }
}
