using System.Collections.Immutable;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Histories;

/// <summary>The facts about its history that a node reads from its data directory when it starts.</summary>
/// <param name="Saved">The report that the node saved last, or null if there is none.</param>
/// <param name="HasReplicas">True if the node has replicas, even if it has saved no state of the meta group.</param>
internal sealed record HistoryStart(HistoryReport? Saved, bool HasReplicas);

/// <summary>Tracks a node's own history, the other histories that it has met, and whether it has stopped serving in
/// favor of one of them.</summary>
/// <remarks>
/// <para>The class does no I/O. It belongs to the node's <see cref="Bootstrap.ClusterEntry"/>, and must be called on
/// that object's thread. Until <see cref="Enter"/> has been called, the node has no history and accepts every other. A
/// state of the node's cluster is passed to <see cref="Meet(MetaState)"/> first, and to <see cref="ApplyState"/> only
/// if it is accepted.</para>
/// <para>The node stops only if <see cref="HistoryRules"/> requires it or an operator chooses so. A stop by the rules
/// is lifted if a recovery names the node as a survivor, and an operator can lift any stop.</para>
/// </remarks>
/// <param name="directory">The data directory's path, for the operator.</param>
/// <param name="say">Receives the effects, which tell the node what to log and to save.</param>
internal sealed class KnownHistories(NodeRecord self, string directory, HistoryStart start, Action<HistoryEffect> say)
{
    private const int OthersMax = 8;

    /// <summary>Another history is forgotten if it is not met again within this time. Discovery runs once a minute, so
    /// it meets a history that still exists sooner than that.</summary>
    private const long ForgetAfterMilliseconds = 150_000;

    private readonly List<(Meeting Meeting, long At)> _others = [];

    // The reachable peers that have the name of a member, but not its data directory.
    private readonly HashSet<string> _emptied = [];
    private History? _history;
    private MetaState? _state;
    private ImmutableArray<string> _fewVoters = [];
    private long? _now;
    private bool _hasMajority;
    private bool _hasPriorData = start.HasReplicas;
    private long _lastWriteAt = start.Saved?.LastWriteAt ?? 0;

    // True if a recovery has named this node as a survivor, and the recovered state has not arrived yet.
    private bool _isSurvivor;

    /// <summary>True if the node's settings make a new cluster begin with a restore.</summary>
    public bool RestoresOnStart { get; init; }

    public HistoryChoice? Choice { get; private set; } = start.Saved?.Choice;

    /// <summary>Null while the node belongs to no cluster.</summary>
    public HistoryReport? Own => _history is null ? null : new(_history)
    {
        Node = self.Name.Value,
        HttpAddress = self.HttpAddress,
        Address = self.Address,
        TimeOfDay = _now,
        HasMajority = _hasMajority && !IsStopped,
        FewVoters = _fewVoters,
        LastWriteAt = _lastWriteAt,
        IsBlank = _state is null && !_hasPriorData,
        Choice = Choice,
    };

    /// <summary>An immutable snapshot that other threads may use.</summary>
    public HistoryView View => new(self, Own, _state);

    public bool IsStopped => Choice is { IsStopped: true };

    /// <summary>Why the node has stopped serving, or null if it has not.</summary>
    public string? StopReason => IsStopped && Own is { } own ? HistoryTexts.StopReason(own, directory) : null;

    /// <summary>The health finding about a stop or another history, or null if there is nothing to report.</summary>
    public HealthFinding? Finding => Own is not { } own ? null
        : IsStopped ? HistoryTexts.OfStop(own)
        : LostVoter is { } lost ? lost
        : _others.OrderBy(other => other.Meeting.Other.IsStopped).Select(other => other.Meeting).FirstOrDefault()
            is { } meeting ? HistoryTexts.OfMeeting(own, meeting.Other)
        : null;

    /// <summary>The finding that a voter which this node needs has come back without its data, or null if none has.
    /// </summary>
    private HealthFinding? LostVoter => Own is not { AwaitedVoters.IsEmpty: false } own ? null
        : own.AwaitedVoters.Any(_emptied.Contains) ? HistoryTexts.OfLostVoter(own, founded: null)
        : _others.Select(one => one.Meeting.Other).FirstOrDefault(HasYielded) is { } founded
            ? HistoryTexts.OfLostVoter(own, founded)
        : null;

    /// <summary>Explains that a restored cluster has replaced this node's voters, or is null if none has. A read-only
    /// node that reaches no voter must not count as ready while this is set.</summary>
    public string? Displacement => Own is { } own
        && _others.Where(one => one.Meeting.IsWhereOwnClusterIsExpected).Select(one => one.Meeting.Other)
            .FirstOrDefault(
            other => other is { History.IsRestored: true, IsStopped: false }
                && own.History.To(other.History) is HistoryRelation.Source or HistoryRelation.Unrelated) is { } restored
        ? HistoryTexts.Displacement(own, restored)
        : null;

    /// <summary>Records that the node belongs to this cluster. Without a saved state of the meta group, its history has
    /// no recoveries.</summary>
    public void Enter(ClusterId cluster) =>
        _history = _state?.Cluster == cluster ? History.Of(_state) : new History(cluster.Value);

    /// <summary>Updates the node's history from a state of the meta group that it has adopted, or that it saved in an
    /// earlier run.</summary>
    public void ApplyState(MetaState state)
    {
        _state = state;
        var hasReplica = state.Placements.Values.SelectMany(placement => placement.Hosted)
            .Any(replica => replica.Node == self.Name && replica.Incarnation == self.Incarnation);
        _fewVoters = hasReplica ? [.. FewVotersOf(state).Select(voter => voter.Node.Value)] : [];
        if (_history?.Cluster == state.Cluster.Value)
        {
            var history = History.Of(state);
            (_isSurvivor, _history) = (_isSurvivor && history.To(_history) == HistoryRelation.Same, history);
        }
    }

    /// <summary>Returns the voters of the meta group if it needs every one of them, and otherwise none.</summary>
    public static IEnumerable<ReplicaPlacement> FewVotersOf(MetaState state) =>
        state.Placements.GetValueOrDefault(MetaState.MetaGroup) is { Replicas.Length: < GroupSizes.TolerantMin } few
            ? few.Replicas
            : [];

    /// <summary>Notes whether a peer has come back without its data, and has not founded a cluster.</summary>
    public void PeerSeen(NodeRecord peer)
    {
        PeerLost(peer.Name);
        if (_state?.Nodes.GetValueOrDefault(peer.Name) is { } known && known.Incarnation != peer.Incarnation)
        {
            _emptied.Add(peer.Name.Value);
        }
    }

    public void PeerLost(NodeName peer) => _emptied.Remove(peer.Value);

    /// <summary>Call about once a second.</summary>
    /// <param name="now">Milliseconds since 1970.</param>
    /// <param name="writtenAt">When a replica on this node last acknowledged a write, or 0 if none has.</param>
    public void Tick(long now, bool hasMajority, long writtenAt)
    {
        (_now, _hasMajority, _lastWriteAt) = (now, hasMajority, Math.Max(_lastWriteAt, writtenAt));
        _others.RemoveAll(other => now - other.At > ForgetAfterMilliseconds);
    }

    /// <summary>Checks the history of a newly received state of this node's cluster.</summary>
    /// <returns>Whether the node may adopt the state.</returns>
    public bool Meet(MetaState state)
    {
        _hasPriorData |= state.Recovery?.Bars(self.Name, self.Incarnation) == true;
        return Meet(new Meeting(HistoryReport.Of(state, self.Name)) { IsForThisNode = true });
    }

    /// <summary>Handles a report on a history, which may stop this node or warn the operator.</summary>
    /// <returns>True if the other history is this node's own, or has named this node as a survivor and the node is not
    /// stopped. Also true while the node has no history.</returns>
    public bool Meet(Meeting meeting)
    {
        if (Own is not { } own)
        {
            return true;
        }

        var (other, kinship) = (meeting.Other, HistoryRules.RelationOf(own, meeting.Other));
        if (kinship == HistoryRelation.Same)
        {
            HandlePeerReport(other);
            return true;
        }

        if (kinship == HistoryRelation.Predecessor && meeting.IsForThisNode && other.Names(self))
        {
            // A report from a lost node may have stopped this node before the recovery's own report arrived.
            _isSurvivor = true;
            Choose(Choice is { IsAutomatic: true } ? null : Choice);
            return !IsStopped;
        }

        if (!IsStopped && HistoryRules.MustStop(own, self, meeting, RestoresOnStart))
        {
            Choose(new HistoryChoice(
                WithoutChoiceAndMember(other), IsStopped: true, IsAutomatic: true, Choice?.Number ?? 0));
        }
        else if (Choice is { } choice && choice.Other.History.To(other.History) == HistoryRelation.Same)
        {
            Choice = other.Node.Length > 0 ? choice with { Other = WithoutChoiceAndMember(other) } : choice;
        }

        var isNotable = kinship switch
        {
            // Only a link shows whether a node of the older history is a survivor that is about to catch up.
            HistoryRelation.Predecessor => meeting.IsForThisNode,
            HistoryRelation.Successor => meeting.Peer is { } peer && (other.IsStopped || !HasNode(peer, other.Address)),
            HistoryRelation.Unrelated => !meeting.MayBeIntended || HasYielded(other),
            _ => true,
        };
        if (isNotable)
        {
            RememberMeeting(meeting);
        }

        return false;
    }

    /// <summary>Applies an operator's choice of the history that is to continue.</summary>
    /// <returns>Null if the choice was accepted, and otherwise the reason why it was not.</returns>
    public string? Keep(string name)
    {
        if (Own is not { } own)
        {
            return $"{self.Name} belongs to no cluster yet";
        }

        List<HistoryReport> others =
            [.. Choice is null ? [] : new[] { Choice.Other }, .. _others.Select(other => other.Meeting.Other)];
        var isOwn = IsNamed(own);

        // A choice rejects exactly one history. Only a recovery of this history could stop it later, so such a recovery
        // is rejected in preference to any other.
        var other = !isOwn ? others.Find(IsNamed)
            : IsStopped ? Choice!.Other
            : others.OrderBy(one => own.History.To(one.History) == HistoryRelation.Predecessor).LastOrDefault();
        if (other is not null)
        {
            var number = Math.Max((Choice?.Number ?? 0) + 1, _now ?? 0);
            Choose(new HistoryChoice(WithoutChoiceAndMember(other), IsStopped: !isOwn, IsAutomatic: false, number));
        }

        return isOwn || other is not null ? null : HistoryTexts.Unknown(own, name, others);

        bool IsNamed(HistoryReport report) => report.History.Name().Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Whether the other history has stopped by itself in favor of this one.</summary>
    private bool HasYielded(HistoryReport other) => other.History.Cluster != _history?.Cluster
        && other.Choice is { IsStopped: true, IsAutomatic: true, Other.History: var favored }
        && _history?.To(favored) == HistoryRelation.Same;

    private bool HasNode(DirectoryId incarnation, string address) => _state?.Nodes.Values.Any(
        node => node.Incarnation == incarnation && (address.Length == 0 || node.Address == address)) == true;

    private static HistoryReport WithoutChoiceAndMember(HistoryReport report) =>
        report with { Choice = null, Member = null, IsAnswer = false };

    /// <summary>Handles a report from a peer of the same history. An operator's choice holds for the whole history, and
    /// is adopted. A peer's automatic stop is checked against the rules again, so that one mistaken node cannot stop
    /// the others.</summary>
    private void HandlePeerReport(HistoryReport peer)
    {
        // The peer may have belonged to another history, and have since joined this one with an empty data directory.
        _others.RemoveAll(known => peer.HttpAddress.Length > 0 && known.Meeting.Other.HttpAddress == peer.HttpAddress);
        var isCertain = !peer.IsBlank && !Own!.IsBlank;
        _lastWriteAt = Math.Max(_lastWriteAt, isCertain ? peer.LastWriteAt : 0);
        if (isCertain && peer.Choice is { IsAutomatic: false } chosen && chosen.Number > (Choice?.Number ?? 0))
        {
            Choose(chosen);
        }
        else if (peer.Choice is { IsAutomatic: true, Other: var other } && !IsStopped && !_isSurvivor
            && HistoryRules.RelationOf(Own!, other) != HistoryRelation.Same)
        {
            Meet(new Meeting(other) { IsWhereOwnClusterIsExpected = true, IsKnownOlder = true, IsForThisNode = true });
        }
    }

    private void RememberMeeting(Meeting meeting)
    {
        var other = meeting.Other;
        var isNew = _others.RemoveAll(
            known => known.Meeting.Other.History.To(other.History) == HistoryRelation.Same) == 0;
        if (_others.Count < OthersMax)
        {
            _others.Add((meeting, _now ?? 0));
            if (isNew && !IsStopped)
            {
                say(new HistoryEffect.Met($"{HistoryTexts.OfMeeting(Own!, other)}"));
            }
        }
    }

    private void Choose(HistoryChoice? choice)
    {
        if (choice != Choice)
        {
            var wasStopped = IsStopped;
            Choice = choice;
            say(new HistoryEffect.Chosen(StopReason, wasStopped));
        }
    }
}
