using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Health;
using ShardedKv.Core.Meta;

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
    /// <param name="yieldedTo">As the data directory has it from <see cref="ClusterYields"/>.</param>
    /// <param name="restoresOnStart">As in <see cref="NodeHello"/>.</param>
    public ClusterEntry(
        NodeRecord self, ImmutableArray<NodeName> first, BootstrapRecord? kept, ClusterId candidate, string directory,
        bool listens = false, ClusterId? yieldedTo = null, bool restoresOnStart = false)
    {
        (this.self, this.first, this.candidate) = (self, first, candidate);
        (this.directory, this.restoresOnStart) = (directory, restoresOnStart);
        var isNamed = first.Contains(self.Name) && !(self.IsReadOnly && kept is null);
        WaitingFor = isNamed
            ? "the other bootstrap nodes"
            : $"the cluster of {string.Join(", ", first)} to admit this node";

        if (yieldedTo is { } established)
        {
            Yield(established);
        }
        else if (listens && kept is null && isNamed && first.Length == 1)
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

    /// <summary>What the node waits for before it can serve.</summary>
    public string WaitingFor { get; private set; }

    /// <summary>The newest state of g0 that the node follows; null: none.</summary>
    public MetaState? Meta { get; private set; }

    /// <summary>Why this node is of the cluster no more; null: it is, or was not yet.</summary>
    public string? Drained { get; private set; }

    /// <summary>Why the cluster goes on without this data directory: another process runs with a copy of it, a
    /// recovery has barred it, or it belongs to a second cluster that has yielded.
    /// That holds until this process ends, because it lacks what was acknowledged meanwhile.
    /// Null: nobody has said so.</summary>
    public string? Copied { get; private set; }

    /// <summary>The cluster's feature level is above what this program knows; in words. Until another program is started. Null: nobody has said so.</summary>
    public string? Outdated { get; private set; }

    /// <summary>Why this node takes no part in the cluster any more, whichever it is.</summary>
    public string? IsOver => Copied ?? Outdated ?? Drained;

    /// <summary>The node would found a cluster alone, and waits for <see cref="StopListening"/>.</summary>
    public bool IsListening { get; private set; }

    /// <summary>The cluster beside which this node's own was founded by accident; null: there is none.</summary>
    public ClusterId? YieldedTo { get; private set; }

    private BootstrapRecord? Record => joiner is null ? bootstrapper?.Record : joiner.Record;

    /// <summary>Why requests are refused at once; null: they go to where they can be answered, or wait for it.</summary>
    /// <param name="isAlone">No other node is there, which could answer them for a drained one.</param>
    public string? Refusal(bool isAlone) => Copied ?? Outdated ?? (isAlone ? Drained : null);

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

    /// <param name="now">Milliseconds since 1970.</param>
    /// <returns>True if this node joins the caller's cluster, and so needs a link to the caller.</returns>
    public bool Called(ClusterCall call, long now)
    {
        if (YieldedTo is not null || (call.Callee ?? self.Name) != self.Name)
        {
            return false;
        }

        if (Record is { } record)
        {
            if (call.ObjectedAt is not null && first.IndexOf(call.From) == 0)
            {
                Discovered(new OtherCluster(call.Cluster, call.ObjectedAt, IsMutual: true), now);
            }
            else if (IsAccident(record, call, now))
            {
                Yield(call.Cluster);
            }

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
    public bool Objects(ClusterCall call) => Copied is null && Record is { } record && record.Cluster != candidate
        && first.IndexOf(self.Name) == 0 && call.MistakesForItsOwn(self, record.Cluster);

    /// <param name="now">Milliseconds since 1970.</param>
    public void Discovered(OtherCluster other, long now)
    {
        if (YieldedTo is null && Record is { } record && ClusterAges.MustYield(record.Cluster, other, now))
        {
            Yield(other.Id);
        }
    }

    /// <summary>A peer says that its cluster has yielded to another.</summary>
    public void PeerYielded(ClusterId? cluster, ClusterId to)
    {
        if (YieldedTo is null && Record is { } record && record.Cluster == cluster)
        {
            Yield(to);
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
                $"{other} with a copy of the same data directory. Stop this process and delete {directory}. To keep "
                + "this process instead, stop the other one and restart this one. "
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
        if (YieldedTo is not null || !IsNewer(meta))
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

        if (meta.Recovery?.Bars(self.Name, self.Incarnation) == true)
        {
            // It keeps the state, so that it is still barred after a restart. It does not follow it, which would delete
            // replicas that may have the writes that the others lost.
            if (Copied is null)
            {
                Copied = Registration.Refusal(meta, self)!;
                effects.Enqueue(new NodeIsCopied(Copied));
            }

            return true;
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

    /// <summary>Whether this node founded its cluster in the place of a member of the caller's.</summary>
    /// <remarks>
    /// Only the younger cluster may yield, because the calls go the other way when the original disk comes back. While
    /// the founding process runs, that needs no clock: whoever else knew a node here knew it earlier. A cluster of
    /// several nodes does not yield to one without leaders, such as a forgotten node of a cluster that was rebuilt.
    /// An earlier release does not say whom it calls, so only a new cluster takes that for evidence.
    /// </remarks>
    private bool IsAccident(BootstrapRecord record, ClusterCall call, long now)
    {
        var isFounder = record.Members is [var founder, ..] && founder.Incarnation == self.Incarnation
            && founder.Address == self.Address;
        var isInItsPlace = call.Cluster != record.Cluster && call.CalleeAddress == self.Address
            && (call.Callee is not null || ClusterAges.IsNew(record.Cluster, now));
        var isYounger = record.Cluster == candidate || ClusterAges.IsOlder(call.Cluster, than: record.Cluster);
        var isAlone = record.Members.Length == 1 && Meta is { Nodes.Count: 1 };
        return isFounder && isInItsPlace && isYounger && (call.Leads || isAlone);
    }

    private void Yield(ClusterId to)
    {
        YieldedTo = to;
        Copied = YieldReason.Of(to, directory);
        effects.Enqueue(new ClusterYields(to, Copied));
    }

    private void Await(ClusterIsThere there)
    {
        WaitingFor = $"cluster {there.Cluster} to admit this node as a new node, because its data directory is empty";
        effects.Enqueue(there);
    }

    private void Enter(BootstrapRecord record)
    {
        WaitingFor = "the meta group's first configuration";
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
