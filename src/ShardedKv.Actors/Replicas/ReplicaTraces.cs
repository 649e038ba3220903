using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Traces;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Actors.Replicas;

/// <summary>Records the tracing spans of one replica. On the leader, a <c>commit</c> span lasts from an entry's append
/// until a majority has it. On each replica, a child span <c>log</c> lasts from the write until its sync. Only the
/// replica's actor may use this class.</summary>
internal sealed class ReplicaTraces(ReplicaSpec spec)
{
    /// <summary>The maximum number of entries that are traced at once. Further entries are not traced.</summary>
    private const int EntriesMax = 256;

    private readonly Dictionary<LogIndex, EntryTrace> _entries = [];
    private readonly Dictionary<WriteJournal, Activity> _writes = new(ReferenceEqualityComparer.Instance);
    private int _waiting;

    /// <summary>Whether no write or entry is being traced.</summary>
    private bool IsIdle => _waiting == 0 && _entries.Count == 0;

    /// <summary>Counts the traced writes among requests that have arrived from a region.</summary>
    public void RequestsArrived(IReadOnlyList<ReplicaRequest> requests) =>
        _waiting += Spans.AreWanted ? requests.Count(request => !request.IsRead && request.Parent is not null) : 0;

    /// <summary>Remembers the trace contexts of entries that have arrived from the leader.</summary>
    public void Received(ImmutableArray<TracedEntry> traced)
    {
        foreach (var entry in traced)
        {
            if (Spans.AreWanted && _entries.Count < EntriesMax)
            {
                _entries[entry.Index] = new EntryTrace(entry.Parent, null);
            }
        }
    }

    /// <returns>The trace contexts of the traced entries in the message.</returns>
    public ImmutableArray<TracedEntry> Sending(Message message, GroupReplica<Caller> replica) =>
        IsIdle || message is not AppendEntries { Entries.IsEmpty: false } append ? []
            : [.. append.Entries.Select(entry => (entry.Position.Index, Parent: Find(entry, replica)))
                .Where(entry => entry.Parent is not null).Select(entry => new TracedEntry(entry.Index, entry.Parent!))];

    public void Writing(WriteJournal write, GroupReplica<Caller> replica)
    {
        if (IsIdle)
        {
            return;
        }

        // A write has one sync however many entries it holds, so it gets one span, under its first traced entry.
        var parent =
            write.Event.Entries.Select(entry => Find(entry, replica)).FirstOrDefault(parent => parent is not null);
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
            Forget(write.Event.Entries.Where(
                entry => _entries.TryGetValue(entry.Index, out var followed) && followed.Commit is null));
        }
    }

    /// <summary>Ends the entry's <c>commit</c> span, because a majority has the entry.</summary>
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

    /// <summary>Stops counting these callers' writes, which now have an outcome.</summary>
    public void Answered(ImmutableArray<Caller> callers) =>
        _waiting -= _waiting == 0 ? 0 : Math.Min(_waiting, callers.Count(caller => caller.Parent is not null));

    private string? Find(Entry entry, GroupReplica<Caller> replica)
    {
        if (_entries.TryGetValue(entry.Index, out var known))
        {
            return known.Parent;
        }

        if (_waiting == 0 || _entries.Count >= EntriesMax
            || replica.WaitingFor(entry.Position).FirstOrDefault(caller => caller.Parent is not null).Parent
                is not { } asked
            || Begin("commit", asked) is not { } commit)
        {
            return null;
        }

        commit.SetTag("shardedkv.log.index", entry.Index.Value);
        _entries[entry.Index] = new EntryTrace(commit.Parent() ?? asked, commit);
        return _entries[entry.Index].Parent;
    }

    private Activity? Begin(string name, string parent) => Spans.Begin(name, parent)
        ?.SetTag("shardedkv.node", spec.Settings.Node.Value).SetTag("shardedkv.group", spec.Group.ToString());

    private void Forget(IEnumerable<Entry> entries)
    {
        foreach (var entry in entries.ToList())
        {
            _entries.Remove(entry.Index);
        }
    }

    /// <param name="Commit">The <c>commit</c> span, which only the leader has.</param>
    private readonly record struct EntryTrace(string Parent, Activity? Commit);
}
