using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Histories;

/// <summary>Clusters with the same node names and addresses are founded, restored, recovered and abandoned, and their
/// disks are copied. Their nodes run the product's <see cref="ClusterEntry"/>, and meet at any age and on every way.
/// </summary>
/// <remarks>The other worlds and their checks assume one cluster. Here each meta group is a stand-in.</remarks>
internal sealed class HistoryWorld(ulong seed)
{
    private const int Steps = 150;
    private const int HistoriesMax = 6;
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;

    private static readonly NodeName First = new("n1");

    private readonly SeededRandom _random = Chance.Source(seed, "histories");
    private readonly List<HistoryNode> _nodes = [];
    private readonly List<TrueHistory> _histories = [];
    private long _now = 1_000 * 24 * Hour;

    private List<HistoryNode> Running => _nodes.FindAll(node => node.Entry is not null);

    /// <exception cref="PropertyViolation">A node has stopped, gone on or followed against the rules.</exception>
    public void Run()
    {
        Found(source: null);
        for (var step = 0; step < Steps; step++)
        {
            var (one, other) = (_random.Pick(_nodes), _random.Pick(_nodes));
            Act(one, other);
            Running.ForEach(CheckStop);
        }
    }

    private static void Must(bool holds, string sentence)
    {
        if (!holds)
        {
            throw new PropertyViolation("histories", sentence);
        }
    }

    private static bool IsMember(HistoryNode node, TrueHistory history) =>
        history.State.Nodes.GetValueOrDefault(node.Record.Name) == node.Record;

    private static bool IsGivenUp(HistoryNode node, TrueHistory by) =>
        by.HasReplaced(node.History) && !IsMember(node, by);

    private void Act(HistoryNode one, HistoryNode other)
    {
        switch (_random.Next(40))
        {
            case 0 when _histories.Count < HistoriesMax:
                Found(_random.Chance(60) ? one.History : null);
                break;
            case 1 when _histories.Count < HistoriesMax && one.Serves && one.History.IsKept is null:
                Recover(one);
                break;
            case 2:
                _now += _random.Pick([2 * Minute, 2 * Minute, 20 * Minute, Hour, 30 * 24 * Hour]);
                break;
            case 3 when one.Serves:
                Join(one);
                break;
            case 4 or 5:
                one.Entry = null;
                break;
            case 6 or 7 or 8:
                Start(one);
                break;
            case 9 when one.Entry is not null && _random.Chance(40):
                Keep(one, _random.Chance(60) ? one.History : other.History);
                break;
            case 10 when _histories.Count < HistoriesMax:
                CopyDisks(one);
                break;
            case > 10 when one != other && one.Entry is not null && other.Entry is not null:
                Meet(one, other);
                break;
            default:
                break;
        }
    }

    private void Meet(HistoryNode from, HistoryNode to)
    {
        Running.ForEach(node => node.Known.Tick(_now, HasMajority(node), writtenAt: 0));
        var (theirs, own) = (from.History, to.History);
        if (theirs != own && theirs.Original == own.Original)
        {
            MeetCopy(from, to);
            return;
        }

        var report = HistoryReport.Decode(from.Known.View.ReportTo(to.Record.Name)!.Encode())!;
        var isAccident = own is { IsRestored: false, Parent: null } && _now - own.FoundedAt < Hour
            && theirs.FoundedAt < own.FoundedAt && HasMajority(from);
        own.MayYield |= isAccident;
        var way = _random.Next(3);
        if (way == 0)
        {
            // Discovery reports only other histories.
            to.Known.Meet(
                new Meeting(theirs == own ? new(report.History) : report) { IsWhereOwnClusterIsExpected = true });
            Must(!isAccident || own.IsKept is not null || !to.Serves, $"{to} was founded by accident, and goes on");
        }
        else if (way == 1)
        {
            Call(from, to, report);
        }
        else if (from.Serves && theirs.State.Cluster == own.State.Cluster)
        {
            // An earlier release sends its state whatever the link says.
            Offer(from, to);
        }

        Save(to);
    }

    /// <summary>A node knows a copy only by the link that it has to the copy's original. Without that link, a copy is
    /// the same as a node that has moved, and no property can be asked for.</summary>
    private void MeetCopy(HistoryNode from, HistoryNode to)
    {
        var twin = Running.Find(node => node != to && node.History == to.History
            && node.Record.Incarnation == from.Record.Incarnation);
        if (twin is not null)
        {
            from.Entry!.NameTaken(to.Record.Name, new NameClaim(twin.Record.Incarnation, twin.Record.Address));
            Must(!from.Serves, $"{from} goes on beside another process with its data directory");
            Offer(to, from);
            from.Entry = null;
        }
    }

    private static void Call(HistoryNode from, HistoryNode to, HistoryReport report)
    {
        var (theirs, own, cluster) = (from.History, to.History, from.SavedState.Cluster);
        to.Entry!.HandleCall(new ClusterCall(from.Record.Name, cluster, to.Record.Name)
        {
            Incarnation = from.Record.Incarnation,
            CalleeAddress = to.Record.Address,
            History = report,
        });
        var contact = to.Known.View.ContactWith(from.Record.Name, from.Record.Incarnation, cluster, report);
        var isSurvivor = (theirs.HasReplaced(own) && IsMember(to, theirs))
            || (own.HasReplaced(theirs) && IsMember(from, own));
        Must(contact == Contact.None || theirs == own || isSurvivor, $"{to} listens to {from}");
        Must(contact == Contact.Full || theirs != own || from.Serves != to.Serves, $"{to} does not listen to {from}");
        Must(
            !IsGivenUp(to, theirs) || !from.Serves || own.IsKept is not null || !to.Serves,
            $"{to} has met {from}, which has replaced it, and goes on");
        if (theirs != own && !isSurvivor)
        {
            var text = to.Known.Finding?.Text ?? "";
            Must(text.Contains(History.Of(own.State).Name(), StringComparison.Ordinal), $"{to} is silent on {from}");
        }
    }

    /// <summary>To follow a state is to delete the replicas that it does not place.</summary>
    private static void Offer(HistoryNode from, HistoryNode to)
    {
        var state = from.SavedState;
        if (to.Entry!.CheckState(state) && to.Entry.Apply(state))
        {
            Must(
                from.History == to.History || (from.History.HasReplaced(to.History) && IsMember(to, from.History)),
                $"{to} follows {from}, and so deletes what may be the only copy of a write");
            (to.SavedState, to.History) = (state, from.History);
        }
    }

    private void CheckStop(HistoryNode node)
    {
        var history = node.History;
        var isReplaced = _histories.Exists(other => other.HasReplaced(history));
        Must(node.Serves || isReplaced || history.MayYield || history.WasToldToStop, $"{node} has stopped for nothing");
    }

    private void Keep(HistoryNode node, TrueHistory kept)
    {
        node.Known.Tick(_now, HasMajority(node), writtenAt: 0);
        if (node.Known.Keep(History.Of(kept.State).Name()) is null)
        {
            node.History.IsKept = kept.Original == node.History.Original;
            node.History.WasToldToStop |= node.History.IsKept == false;
            Save(node);
            Start(node);
            Must(node.Serves == node.History.IsKept, $"after a restart, {node} does not do as the operator has chosen");
        }
    }

    private bool HasMajority(HistoryNode node) => node.Serves && 2 * _nodes.Count(
        other => other is { Serves: true, Record.IsReadOnly: false } && other.History == node.History)
        > node.History.State.VotingNodes.Values.Count(one => one.Incarnation != RecoveryRecord.NoDirectory);

    private void Found(TrueHistory? source)
    {
        _now += 2 * Minute;
        var cluster = ClusterAges.NewId(NewId(), _now);
        var voters = _random.Pick([1, 3]);
        NodeRecord[] records =
            [.. Enumerable.Range(1, voters + _random.Next(2)).Select(one => NewNode(one, one > voters))];
        var state = new MetaState(
            cluster, default!, ShardCount: 1, Version: 1,
            records.ToImmutableSortedDictionary(one => one.Name, one => one), [],
            ImmutableSortedDictionary<GroupId, Placement>.Empty, Epoch: 0, EpochHolder: "", NextGroup: 1, NextReplica: 2)
        {
            Origin = source is null
                ? OriginRecord.None
                : new(false, "point", "", Encoding.UTF8.GetBytes(_random.Chance(70) ? $"{source.State.Cluster}" : "")),
        };
        var history = new TrueHistory(state, _now, isRestored: source is not null, parent: null);
        _histories.Add(history);
        var bootstrap = new BootstrapRecord(
            cluster, [new BootstrapMember(First, records[0].Incarnation, new ReplicaId(1), records[0].Address, "")]);
        Array.ForEach(records, record => Add(new HistoryNode(record, bootstrap, history)));
    }

    /// <summary>Some or all disks of a cluster are started at other addresses, as for a staging system.</summary>
    private void CopyDisks(HistoryNode first)
    {
        var share = _random.Pick([40, 100]);
        var originals = _nodes.FindAll(
            node => node == first || (node.History == first.History && _random.Chance(share)));
        var records = originals.ConvertAll(
            node => node.Record with { Address = $"{node.Record.Name}:{_histories.Count + 1}" });
        var state = first.History.State;
        var copy = first.History.Copy(state with
        {
            Version = state.Version + 1,
            Nodes = state.Nodes.SetItems(records.Select(record => KeyValuePair.Create(record.Name, record))),
        });
        _histories.Add(copy);
        foreach (var (node, record) in originals.Zip(records))
        {
            Add(new HistoryNode(record, node.Bootstrap, copy) { SavedReport = node.SavedReport });
        }
    }

    /// <summary>The other nodes hear of the new one only when they meet one that knows it.</summary>
    private void Join(HistoryNode member)
    {
        var (history, state) = (member.History, member.History.State);

        // A recovery can leave gaps among the numbers, and no cluster admits a second node under one name.
        var number = Enumerable.Range(state.Nodes.Count + 1, Steps)
            .First(one => !state.Nodes.ContainsKey(new($"n{one}")));
        var record = NewNode(number, isReadOnly: false);
        history.State = state with { Version = state.Version + 1, Nodes = state.Nodes.SetItem(record.Name, record) };
        Add(new HistoryNode(record, member.Bootstrap, history));
    }

    /// <summary>The recovery knows only the state of the node that runs it. Other survivors get its state later.
    /// </summary>
    private void Recover(HistoryNode first)
    {
        var old = first.SavedState;
        var survivors = _nodes.Where(node => node == first || (node.Serves && node.History == first.History
            && _random.Chance(30))).Select(node => node.Record).ToList();
        var version = old.Version + RecoveryRecord.VersionGap;
        var lost = old.Nodes.Values.Where(node => !survivors.Exists(one => one.Name == node.Name)).ToList();
        var state = old with
        {
            Version = version,
            Nodes = lost.Select(node => node with { Incarnation = RecoveryRecord.NoDirectory }).Concat(survivors)
                .ToImmutableSortedDictionary(node => node.Name, node => node),
            Recovery = new RecoveryRecord(
                _histories.Count, version, default, default, [],
                [.. lost.Select(node => new DrainedNode(node.Name, node.Incarnation))],
                ImmutableSortedDictionary<GroupId, int>.Empty)
            {
                Earlier = old.Recovery?.Lineage ?? [],
            },
        };
        Must(first.Entry!.CheckState(state) && first.Entry.Apply(state), $"{first} refuses its own recovery");
        var parent = first.History;
        first.SavedState = state;
        first.History = new TrueHistory(state, parent.FoundedAt, parent.IsRestored, parent);
        _histories.Add(first.History);
    }

    private void Add(HistoryNode node)
    {
        _nodes.Add(node);
        Start(node);
    }

    private void Start(HistoryNode node)
    {
        var start = new HistoryStart(HistoryReport.Decode(node.SavedReport), HasReplicas: true);
        var entry = node.Entry = new ClusterEntry(
            node.Record, [First], node.Bootstrap, ClusterAges.NewId(NewId(), _now), "/data", history: start);
        entry.RestoreHistory(node.SavedState);
        Must(entry.CheckState(node.SavedState) && entry.Apply(node.SavedState), $"{node} refuses its own state");
    }

    private static void Save(HistoryNode node)
    {
        while (node.Entry!.TryNextEffect(out var effect))
        {
            node.SavedReport = effect is HistoryEffect.Chosen ? node.Known.Own!.Encode() : node.SavedReport;
        }
    }

    private NodeRecord NewNode(int number, bool isReadOnly) =>
        new(new NodeName($"n{number}"), new DirectoryId(NewId()), $"n{number}:1", "") { IsReadOnly = isReadOnly };

    private Guid NewId() => new([.. BitConverter.GetBytes(_random.NextUInt64()), .. new byte[8]]);
}
