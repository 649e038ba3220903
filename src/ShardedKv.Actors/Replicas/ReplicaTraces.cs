using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>
/// The spans of one replica: <c>commit</c> on the leader, from the entry's way into the log until a majority has it, and below it <c>log</c> on each replica, from the write to its sync.
/// For the replica's actor alone.
/// </summary>
internal sealed class ReplicaTraces(ReplicaSpec spec)
{
    /// <summary>Entries that are followed at a time; of more, the newest are not.</summary>
    private const int EntriesMax = 256;

    private readonly Dictionary<LogIndex, Followed> _entries = [];
    private readonly Dictionary<WriteJournal, Activity> _writes = new(ReferenceEqualityComparer.Instance);
    private int _waiting;

    /// <summary>Nothing is followed here now.</summary>
    private bool IsIdle => _waiting == 0 && _entries.Count == 0;

    /// <summary>Requests came from a region.</summary>
    public void Asked(IReadOnlyList<ReplicaRequest> requests) =>
        _waiting += Spans.AreWanted ? requests.Count(request => !request.IsRead && request.Parent is not null) : 0;

    /// <summary>Entries came from the leader.</summary>
    public void Received(ImmutableArray<TracedEntry> traced)
    {
        foreach (var entry in traced)
        {
            if (Spans.AreWanted && _entries.Count < EntriesMax)
            {
                _entries[entry.Index] = new Followed(entry.Parent, null);
            }
        }
    }

    /// <returns>Of the entries that are sent, those that are followed.</returns>
    public ImmutableArray<TracedEntry> Sending(Message message, GroupReplica<Caller> replica) =>
        IsIdle || message is not AppendEntries { Entries.IsEmpty: false } append ? []
            : [.. append.Entries.Select(entry => (entry.Position.Index, Parent: Find(entry, replica))).Where(entry => entry.Parent is not null).Select(entry => new TracedEntry(entry.Index, entry.Parent!))];

    public void Writing(WriteJournal write, GroupReplica<Caller> replica)
    {
        if (IsIdle)
        {
            return;
        }

        // One write is one sync, whatever is in it: the first that is followed stands for all.
        var parent = write.Event.Entries.Select(entry => Find(entry, replica)).FirstOrDefault(parent => parent is not null);
        if (parent is not null && Begin("log", parent) is { } span)
        {
            _writes[write] = span;
        }
    }

    public void Written(WriteJournal write)
    {
        if (_writes.Remove(write, out var span))
        {
            span.End();
            Forget(write.Event.Entries.Where(entry => _entries.TryGetValue(entry.Index, out var followed) && followed.Commit is null));
        }
    }

    /// <summary>A majority has the entry.</summary>
    public void Committed(ApplyEntry<Caller> apply)
    {
        if (IsIdle)
        {
            return;
        }

        if (_entries.TryGetValue(apply.Entry.Index, out var followed))
        {
            followed.Commit.End();
        }

        Forget([apply.Entry]);
        Answered(apply.Origins);
    }

    /// <summary>Their writes have an outcome.</summary>
    public void Answered(ImmutableArray<Caller> callers) => _waiting -= _waiting == 0 ? 0 : Math.Min(_waiting, callers.Count(caller => caller.Parent is not null));

    private string? Find(Entry entry, GroupReplica<Caller> replica)
    {
        if (_entries.TryGetValue(entry.Index, out var known))
        {
            return known.Parent;
        }

        if (_waiting == 0 || _entries.Count >= EntriesMax
            || replica.WaitingFor(entry.Position).FirstOrDefault(caller => caller.Parent is not null).Parent is not { } asked || Begin("commit", asked) is not { } commit)
        {
            return null;
        }

        commit.SetTag("shardedkv.log.index", entry.Index.Value);
        _entries[entry.Index] = new Followed(commit.Parent() ?? asked, commit);
        return _entries[entry.Index].Parent;
    }

    private Activity? Begin(string name, string parent) => Spans.Begin(name, parent)?.SetTag("shardedkv.node", spec.Settings.Node.Value).SetTag("shardedkv.group", spec.Group.ToString());

    private void Forget(IEnumerable<Entry> entries)
    {
        foreach (var entry in entries.ToList())
        {
            _entries.Remove(entry.Index);
        }
    }

    /// <param name="Commit">On the leader alone.</param>
    private readonly record struct Followed(string Parent, Activity? Commit);
}
