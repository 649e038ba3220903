using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>How a node becomes one of a cluster, and whether it still is: the first nodes make it (<see cref="Bootstrapper"/>), any other joins it (<see cref="Joiner"/>).</summary>
/// <remarks>Pure. One caller, who carries out what <see cref="TryNextEffect"/> gives after each input and at the start, in that order.</remarks>
internal sealed class ClusterEntry
{
    private readonly NodeRecord self;
    private readonly string directory;
    private readonly Queue<BootstrapEffect> effects = [];
    private readonly ImmutableArray<NodeName> first;
    private readonly ClusterId candidate;
    private readonly bool restoresOnStart;
    private Bootstrapper? bootstrapper;
    private Joiner? joiner;

    // The cluster whose call has kept this node from founding one.
    private ClusterId? calledBy;

    /// <param name="first">The cluster's first nodes, as the settings name them.</param>
    /// <param name="kept">What this node's data directory holds; null when it is fresh.</param>
    /// <param name="candidate">As for a <see cref="Bootstrapper"/>.</param>
    /// <param name="directory">The data directory's path, for the operator.</param>
    /// <param name="listens">The only bootstrap node founds no cluster before <see cref="StopListening"/>.</param>
    /// <param name="history">Null if the data directory says nothing about it.</param>
    /// <param name="restoresOnStart">As in <see cref="NodeHello"/>.</param>
    public ClusterEntry(
        NodeRecord self, ImmutableArray<NodeName> first, BootstrapRecord? kept, ClusterId candidate, string directory,
        bool listens = false, HistoryStart? history = null, bool restoresOnStart = false)
    {
        (this.self, this.first, this.candidate) = (self, first, candidate);
        (this.directory, this.restoresOnStart) = (directory, restoresOnStart);
        Histories = new KnownHistories(self, directory, history ?? new(null, HasReplicas: false), effects.Enqueue);
        var isNamed = first.Contains(self.Name) && !(self.IsReadOnly && kept is null);
        WaitingFor = isNamed
            ? "the other bootstrap nodes"
            : $"the cluster of {string.Join(", ", first)} to admit this node";

        if (listens && kept is null && isNamed && first.Length == 1)
        {
            IsListening = true;
            WaitingFor = "calls from an existing cluster, before it creates a new one";
        }
        else if (isNamed && (kept is null || kept.Find(self.Name)?.Incarnation == self.Incarnation))
        {
            // A wiped node that came back as a new one is named too, but has the record of a joiner.
            bootstrapper = new Bootstrapper(self, first, kept, candidate, restoresOnStart);
            LookAtBootstrapper();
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

    /// <summary>The node's history, and the others that it has met.</summary>
    public KnownHistories Histories { get; }

    /// <summary>What the node waits for before it can serve.</summary>
    public string WaitingFor { get; private set; }

    /// <summary>The newest state of g0 that the node follows; null: none.</summary>
    public MetaState? Meta { get; private set; }

    /// <summary>Why this node is of the cluster no more; null: it is, or was not yet.</summary>
    public string? Drained { get; private set; }

    /// <summary>Why the cluster goes on without this data directory: another process runs with a copy of it.
    /// That holds until this process ends, because it lacks what was acknowledged meanwhile.
    /// Null: nobody has said so.</summary>
    public string? Copied { get; private set; }

    /// <summary>The cluster's feature level is above what this program knows; in words. Until another program is started. Null: nobody has said so.</summary>
    public string? Outdated { get; private set; }

    /// <summary>Why this node takes no part in the cluster any more, whichever it is.</summary>
    public string? IsOver => Copied ?? Histories.StopReason ?? Outdated ?? Drained;

    /// <summary>The node neither directs nor joins anything, because it is a copy or its history has stopped.</summary>
    public bool IsHalted => Copied is not null || Histories.IsStopped;

    /// <summary>The node would found a cluster alone, and waits for <see cref="StopListening"/>.</summary>
    public bool IsListening { get; private set; }

    private BootstrapRecord? Record => joiner is null ? bootstrapper?.Record : joiner.Record;

    /// <summary>Why requests are refused at once; null: they go to where they can be answered, or wait for it.</summary>
    /// <param name="isAlone">No other node is there, which could answer them for a drained one.</param>
    public string? Refusal(bool isAlone) =>
        Copied ?? Histories.StopReason ?? Outdated ?? (isAlone ? Drained : null);

    /// <summary>As for a <see cref="Bootstrapper"/>.</summary>
    public void PeerSeen(NodeHello hello)
    {
        bootstrapper?.PeerSeen(hello);
        LookAtBootstrapper();
    }

    /// <summary>Members of an existing cluster have had their time to call.</summary>
    public void StopListening()
    {
        if (IsListening)
        {
            IsListening = false;
            bootstrapper = new Bootstrapper(self, first, kept: null, candidate, restoresOnStart);
            LookAtBootstrapper();
        }
    }

    /// <summary>A node of some cluster has said hello, on a link or without one.</summary>
    /// <returns>True if this node joins the caller's cluster, and so needs a link to the caller.</returns>
    public bool Called(ClusterCall call)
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

        // The bootstrapper hears the other bootstrap nodes by itself.
        var mayFound = IsListening || (bootstrapper is { IsPersisting: false } && first[0] == self.Name);
        if (mayFound && !first.Contains(call.From))
        {
            (IsListening, bootstrapper, joiner, calledBy) = (false, null, new Joiner(self, null), call.Cluster);
            Await(new ClusterIsThere(call.From, call.Cluster));
        }

        return calledBy == call.Cluster;
    }

    /// <summary>Whether to object to this call. A process that has founded its cluster knows that it came later.
    /// </summary>
    public bool Objects(ClusterCall call) => !IsHalted && Record is { } record && record.Cluster != candidate
        && first.IndexOf(self.Name) == 0 && call.MistakesForItsOwn(self, record.Cluster);

    /// <summary>The data directory has this state from the last run. Call before the node meets another.</summary>
    /// <remarks>An earlier release has also saved the state of a recovery that gave it up. That is not its own.
    /// </remarks>
    public void Recall(MetaState saved)
    {
        if (saved.Recovery?.Bars(self.Name, self.Incarnation) != true)
        {
            Histories.Follow(saved);
        }
    }

    /// <summary>The node cannot be heard any more.</summary>
    public void PeerLost(NodeName peer) => bootstrapper?.PeerLost(peer);

    /// <summary>A first node sends the cluster's record.</summary>
    public void BootstrapReceived(NodeName from, BootstrapRecord record)
    {
        bootstrapper?.BootstrapReceived(from, record);
        LookAtBootstrapper();
    }

    /// <summary>The record of the last <see cref="PersistBootstrap"/> is durable.</summary>
    public void Persisted(BootstrapRecord record)
    {
        if (joiner is null)
        {
            bootstrapper!.Persisted();
            LookAtBootstrapper();
        }
        else
        {
            joiner.Persisted(record);
            Enter(record);
        }
    }

    /// <summary>Another process is heard under this node's name.</summary>
    /// <param name="peer">Who hears it.</param>
    public void NameTaken(NodeName peer, NameClaim first)
    {
        if (Copied is not null)
        {
            return;
        }

        var other = $"{peer} is connected to another process that runs as {self.Name}, at {first.Address}";
        if (first.Incarnation == self.Incarnation)
        {
            // Which of the two is the original nobody can tell.
            Copied =
                $"{other} with a copy of the same data directory. Stop this process and move {directory} away. To "
                + "keep this process instead, stop the other one and restart this one. "
                + "An additional node needs its own name and an empty data directory";
            effects.Enqueue(new NodeIsCopied(Copied));
        }
        else
        {
            // It is only in the way of this one, until it ends.
            Refuse($"{other}: stop that process, or give this node a different name");
        }
    }

    /// <summary>A state of g0 has come that this node has no replica's word for: from another node, or from its own disk.</summary>
    /// <returns>True: it is to be kept, and then followed. False: it is old, or of another cluster, or this node may not be in it.</returns>
    public bool MetaSeen(MetaState meta)
    {
        // To follow the state of another history would delete replicas that may have the only copies of some writes.
        if (!IsNewer(meta) || (meta.Cluster == Record?.Cluster && !Histories.Meet(meta)))
        {
            return false;
        }

        if (meta.FeatureLevel > FeatureLevels.Known)
        {
            if (Outdated is null)
            {
                Outdated =
                    $"the cluster is at feature level {meta.FeatureLevel}, but this version supports only levels up to "
                    + $"{FeatureLevels.Known}: start {self.Name} with the version that the other nodes run";
                effects.Enqueue(new ProgramIsOutdated(Outdated));
            }

            return false;
        }

        if (Registration.IsDrained(meta, self))
        {
            // It takes the state all the same: by that it learns that nothing of its own is placed any more.
            if (Drained is null)
            {
                Drained = Registration.Refusal(meta, self)!;
                effects.Enqueue(new NodeIsDrained(Drained));
            }

            return true;
        }

        if (joiner is null && Record is null && !Founds(meta))
        {
            // The cluster is there, and not with this data directory: the one that it was founded with is lost. It comes as a new node.
            (IsListening, bootstrapper, joiner) = (false, null, new Joiner(self, null));
            WaitingFor =
                "the cluster to admit this node as a new node, because its data directory is empty; "
                + "the meta group needs a leader for that";
        }

        return joiner is null || Join(joiner, meta);
    }

    /// <summary>A state of g0 is to be followed: this node's replica of g0 says so, or <see cref="MetaSeen"/> did and it is kept.</summary>
    /// <returns>False: it is not, since a newer one is followed, or another process goes on in this node's place.</returns>
    public bool Follow(MetaState meta)
    {
        if (Copied is not null || !IsNewer(meta))
        {
            return false;
        }

        Meta = meta;
        Histories.Follow(meta);
        return true;
    }

    public bool TryNextEffect([NotNullWhen(true)] out BootstrapEffect? effect) => effects.TryDequeue(out effect);

    private bool IsNewer(MetaState meta) => Meta is null || meta.Version > Meta.Version;

    /// <remarks>A replica of g0 is not enough: the controller may place one on a new node before that node has heard
    /// from the cluster, and nobody sends such a node the founders' record.</remarks>
    private bool Founds(MetaState meta) => meta.Placements[MetaState.MetaGroup] is var placement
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

    private void LookAtBootstrapper()
    {
        while (bootstrapper is not null && bootstrapper.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case Bootstrapped bootstrapped:
                    Enter(bootstrapped.Record);
                    break;
                case ClusterIsThere there:
                    Await(there);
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

    /// <summary>A call shows an accident only to a founder that stands where the caller has known a member, and to a
    /// node whose first bootstrap node objects. Any other may come from an address that has passed to another store.
    /// </summary>
    /// <remarks>While the founding process runs, it needs no clock to know that it came later: whoever else knew a
    /// node here knew it earlier.</remarks>
    private Meeting MeetingOf(ClusterCall call, BootstrapRecord record)
    {
        var isFounderInItsPlace = record.Members is [var founder, ..] && founder.Incarnation == self.Incarnation
            && founder.Address == self.Address && call.CalleeAddress == self.Address;
        var isObjection = call.ObjectedAt is not null && first.IndexOf(call.From) == 0;
        var isInPlaceOfVoter = self.IsReadOnly && Meta?.VotingNodes.ContainsKey(call.From) == true
            && call.Report.History.IsRestored;
        return new Meeting(call.Report)
        {
            IsInOwnPlace = isFounderInItsPlace || isObjection || isInPlaceOfVoter,
            IsKnownOlder = isFounderInItsPlace && record.Cluster == candidate,
            IsPersonal = true,
            Peer = call.Incarnation,
        };
    }

    private void Await(ClusterIsThere there)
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
