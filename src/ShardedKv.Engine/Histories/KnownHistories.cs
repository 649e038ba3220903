using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Histories;

/// <summary>What a node knows of its history when it starts, from its data directory.</summary>
/// <param name="Saved">The report that it has saved last; null if there is none.</param>
/// <param name="HasReplicas">It has data, even if it has saved no state of the meta group.</param>
internal sealed record HistoryStart(HistoryReport? Saved, bool HasReplicas);

/// <summary>A node's own history, the others that it has met, and whether it has stopped for one of them.</summary>
/// <remarks>Pure. It belongs to the node's <see cref="Bootstrap.ClusterEntry"/>, and has that object's thread.</remarks>
/// <param name="directory">The data directory's path, for the operator.</param>
/// <param name="say">Takes what the node is to log and to save.</param>
internal sealed class KnownHistories(NodeRecord self, string directory, HistoryStart start, Action<HistoryEffect> say)
{
    private const int OthersMax = 8;

    /// <summary>Discovery looks once a minute, and so meets another history again within this time.</summary>
    private const long ForgetAfterMilliseconds = 150_000;

    private readonly List<(Meeting Meeting, long At)> _others = [];
    private History? _history;
    private MetaState? _state;
    private long? _now;
    private bool _hasMajority;
    private bool _hasPast = start.HasReplicas;
    private long _lastWriteAt = start.Saved?.LastWriteAt ?? 0;

    // A recovery has named this node as a survivor, and its state is still to come.
    private bool _isSurvivor;

    public HistoryChoice? Choice { get; private set; } = start.Saved?.Choice;

    /// <summary>Null while the node belongs to no cluster.</summary>
    public HistoryReport? Own => _history is null ? null : new(_history)
    {
        Node = self.Name.Value,
        HttpAddress = self.HttpAddress,
        Address = self.Address,
        TimeOfDay = _now,
        HasMajority = _hasMajority && !IsStopped,
        LastWriteAt = _lastWriteAt,
        IsBlank = _state is null && !_hasPast,
        Choice = Choice,
    };

    /// <summary>For other threads, because it never changes.</summary>
    public HistoryView View => new(self, Own, _state);

    public bool IsStopped => Choice is { IsStopped: true };

    /// <summary>Why the node serves nothing; null if it has not stopped.</summary>
    public string? StopReason => IsStopped && Own is { } own ? HistoryTexts.StopReason(own, directory) : null;

    /// <summary>What the operator should know of another history; null if none is around.</summary>
    public HealthFinding? Finding => Own is not { } own ? null
        : IsStopped ? HistoryTexts.OfStop(own)
        : _others.OrderBy(other => other.Meeting.Other.IsStopped).Select(other => other.Meeting).FirstOrDefault()
            is { } meeting ? HistoryTexts.OfMeeting(own, meeting.Other)
        : null;

    /// <summary>Why a read-only node that reaches no voter must not count as ready; null if it may.</summary>
    public string? Displacement => Own is { } own
        && _others.Where(one => one.Meeting.IsInOwnPlace).Select(one => one.Meeting.Other).FirstOrDefault(
            other => other is { History.IsRestored: true, IsStopped: false }
                && own.History.To(other.History) is Kinship.Source or Kinship.Unrelated) is { } restored
        ? HistoryTexts.Displacement(own, restored)
        : null;

    /// <summary>The node belongs to this cluster. A node without a saved state has followed no recovery.</summary>
    public void Enter(ClusterId cluster) =>
        _history = _state?.Cluster == cluster ? History.Of(_state) : new History(cluster.Value);

    /// <summary>The node follows this state, or has saved it in an earlier run.</summary>
    public void Follow(MetaState state)
    {
        _state = state;
        if (_history?.Cluster == state.Cluster.Value)
        {
            var history = History.Of(state);
            (_isSurvivor, _history) = (_isSurvivor && history.To(_history) == Kinship.Same, history);
        }
    }

    /// <summary>Call about once a second.</summary>
    /// <param name="now">Milliseconds since 1970.</param>
    /// <param name="writtenAt">When a replica here last acknowledged a write; 0 if none has.</param>
    public void Tick(long now, bool hasMajority, long writtenAt)
    {
        (_now, _hasMajority, _lastWriteAt) = (now, hasMajority, Math.Max(_lastWriteAt, writtenAt));
        _others.RemoveAll(other => now - other.At > ForgetAfterMilliseconds);
    }

    /// <summary>A state of this node's cluster has come.</summary>
    /// <returns>Whether the node may follow it.</returns>
    public bool Meet(MetaState state)
    {
        _hasPast |= state.Recovery?.Bars(self.Name, self.Incarnation) == true;
        return Meet(new Meeting(HistoryReport.Of(state, self.Name)) { IsPersonal = true });
    }

    /// <returns>Whether the other is this node's own history, or one that has named it as a survivor.</returns>
    public bool Meet(Meeting meeting)
    {
        if (Own is not { } own)
        {
            return true;
        }

        var (other, kinship) = (meeting.Other, HistoryRules.KinshipOf(own, meeting.Other));
        if (kinship == Kinship.Same)
        {
            HearPeer(other);
            return true;
        }

        if (kinship == Kinship.Predecessor && meeting.IsPersonal && other.Names(self))
        {
            // A lost node may have told it to stop before the recovery's own word arrived.
            _isSurvivor = true;
            Choose(Choice is { IsAutomatic: true } ? null : Choice);
            return !IsStopped;
        }

        if (!IsStopped && HistoryRules.MustStop(own, self, meeting))
        {
            Choose(new HistoryChoice(Plain(other), IsStopped: true, IsAutomatic: true, Choice?.Number ?? 0));
        }
        else if (Choice is { } choice && choice.Other.History.To(other.History) == Kinship.Same)
        {
            Choice = other.Node.Length > 0 ? choice with { Other = Plain(other) } : choice;
        }

        var isNotable = kinship switch
        {
            // Only a link says whether the node of the older history is a survivor, which is about to catch up.
            Kinship.Predecessor => meeting.IsPersonal,
            Kinship.Successor => meeting.Peer is { } peer && (other.IsStopped || !HasNode(peer, other.Address)),
            Kinship.Unrelated => !meeting.MayBeIntended,
            _ => true,
        };
        if (isNotable)
        {
            Note(meeting);
        }

        return false;
    }

    /// <summary>An operator has chosen the history that is to go on.</summary>
    /// <returns>Why that cannot be done; null if it is done.</returns>
    public string? Keep(string name)
    {
        if (Own is not { } own)
        {
            return $"{self.Name} belongs to no cluster yet";
        }

        List<HistoryReport> others =
            [.. Choice is null ? [] : new[] { Choice.Other }, .. _others.Select(other => other.Meeting.Other)];
        var isOwn = IsNamed(own);

        // A choice is made against one history. Only a recovery of this one could stop it later, so that goes first.
        var other = !isOwn ? others.Find(IsNamed)
            : IsStopped ? Choice!.Other
            : others.OrderBy(one => own.History.To(one.History) == Kinship.Predecessor).LastOrDefault();
        if (other is not null)
        {
            var number = Math.Max((Choice?.Number ?? 0) + 1, _now ?? 0);
            Choose(new HistoryChoice(Plain(other), IsStopped: !isOwn, IsAutomatic: false, number));
        }

        return isOwn || other is not null ? null : HistoryTexts.Unknown(own, name, others);

        bool IsNamed(HistoryReport report) => report.History.Name().Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    private bool HasNode(IncarnationId incarnation, string address) => _state?.Nodes.Values.Any(
        node => node.Incarnation == incarnation && (address.Length == 0 || node.Address == address)) == true;

    private static HistoryReport Plain(HistoryReport report) =>
        report with { Choice = null, Member = null, IsAnswer = false };

    /// <summary>An operator's choice holds for the whole history. A peer's own stop is only news, which this node
    /// judges by the same rules, so that one mistaken node cannot stop the others.</summary>
    private void HearPeer(HistoryReport peer)
    {
        // The node may have been of another history, and have joined this one since with an empty data directory.
        _others.RemoveAll(known => peer.HttpAddress.Length > 0 && known.Meeting.Other.HttpAddress == peer.HttpAddress);
        var isCertain = !peer.IsBlank && !Own!.IsBlank;
        _lastWriteAt = Math.Max(_lastWriteAt, isCertain ? peer.LastWriteAt : 0);
        if (isCertain && peer.Choice is { IsAutomatic: false } chosen && chosen.Number > (Choice?.Number ?? 0))
        {
            Choose(chosen);
        }
        else if (peer.Choice is { IsAutomatic: true, Other: var other } && !IsStopped && !_isSurvivor
            && HistoryRules.KinshipOf(Own!, other) != Kinship.Same)
        {
            Meet(new Meeting(other) { IsInOwnPlace = true, IsKnownOlder = true, IsPersonal = true });
        }
    }

    private void Note(Meeting meeting)
    {
        var other = meeting.Other;
        var isNew = _others.RemoveAll(known => known.Meeting.Other.History.To(other.History) == Kinship.Same) == 0;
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
