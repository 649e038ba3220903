using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Tracks a replica's proposals through three stages: buffered, in the log, and handed out to be applied. A
/// proposal counts against the limits until its entry is applied or it is refused.</summary>
/// <remarks>A proposal that is neither committed nor overwritten keeps waiting after its leader is deposed, because it
/// may still be committed. Its client has its own timeout.</remarks>
internal sealed class PendingProposals(DriverOptions options)
{
    private readonly Queue<(ProposalTag Tag, ReadOnlyMemory<byte> Command)> buffered = [];

    // Entries that are in the log but not yet committed. Their indexes rise, because an overwritten entry is removed
    // before its index is reused.
    private readonly LinkedList<Proposed> inLog = [];

    // Entries that were handed out to be applied, and are not applied yet.
    private readonly Queue<Proposed> applying = [];
    private int count;
    private int applyingCount;
    private long bytes;

    public DriverOptions Options { get; set; } = options;

    public bool AnyBuffered => buffered.Count > 0;

    public int BufferedCount => buffered.Count;

    /// <summary>The commands in the log that are not committed yet.</summary>
    public int UncommittedCount => count - buffered.Count - applyingCount;

    /// <summary>The bytes of the commands that are not in the log yet.</summary>
    public long BufferedBytes { get; private set; }

    /// <param name="isOwn">Whether the command is the group's own. Such commands may exceed the limits by one command.
    /// Clients that keep the queue full could otherwise block a shard move forever, even while they wait for that
    /// move.</param>
    public bool TryAdd(ProposalTag tag, ReadOnlyMemory<byte> command, bool isOwn)
    {
        var (countThen, bytesThen) = isOwn ? (count, bytes) : (count + 1, bytes + command.Length);
        if (count > 0 && (countThen > Options.ProposalsMax || bytesThen > Options.ProposalBytesMax)
            && !FitsUrgentReserve(command))
        {
            return false;
        }

        count++;
        bytes += command.Length;
        BufferedBytes += command.Length;
        buffered.Enqueue((tag, command));
        return true;
    }

    /// <summary>Returns the commands for the next entry. They stay buffered until <see cref="MoveToLog"/> is
    /// called.</summary>
    public List<ReadOnlyMemory<byte>> NextEntry()
    {
        var commands = new List<ReadOnlyMemory<byte>>(Math.Min(buffered.Count, Options.EntryCommandsMax));
        var (reading, mayBeTooMany) = (0, buffered.Count > Options.EntryReadingCommandsMax);
        var (size, handOffs) = (0L, 0);
        foreach (var (_, command) in buffered)
        {
            size += command.Length;
            reading += mayBeTooMany && LogMemoryLimits.ReadsValues(command) ? 1 : 0;

            // A group takes only one piece of a shard's copy from each entry.
            handOffs += HandOffCommandCodec.IsHandOff(command.Span) ? 1 : 0;
            if (commands.Count == Options.EntryCommandsMax || reading > Options.EntryReadingCommandsMax || handOffs > 1
                || (commands.Count > 0 && size > Options.EntryBytesMax))
            {
                break;
            }

            commands.Add(command);
        }

        return commands;
    }

    /// <summary>Records that the first <paramref name="commands"/> buffered commands now form the entry at
    /// <paramref name="position"/>.</summary>
    public void MoveToLog(LogPosition position, int commands)
    {
        var tags = new ProposalTag[commands];
        var size = 0L;
        for (var i = 0; i < commands; i++)
        {
            var (tag, command) = buffered.Dequeue();
            tags[i] = tag;
            size += command.Length;
        }

        BufferedBytes -= size;
        Invariant.Holds(
            inLog.Last is null || inLog.Last.Value.Position.Index < position.Index, "proposals enter the log in order");
        inLog.AddLast(new Proposed(position, ImmutableCollectionsMarshal.AsImmutableArray(tags), size));
    }

    /// <summary>Removes and returns the proposals whose entries are lost when the log is truncated before
    /// <paramref name="written"/> and continued with those entries.</summary>
    public ImmutableArray<ProposalTag> TakeOverwritten(ImmutableArray<Entry> written)
    {
        List<Proposed>? lost = null;
        while (inLog.Last is { Value: var last } && IsOverwritten(last.Position, written))
        {
            (lost ??= []).Add(last);
            inLog.RemoveLast();
            Release(last);
        }

        lost?.Reverse();
        return lost is null ? [] : [.. lost.SelectMany(entry => entry.Tags)];
    }

    /// <summary>Returns the proposals in an uncommitted entry, or none if this instance did not propose it.</summary>
    public ImmutableArray<ProposalTag> At(LogPosition position)
    {
        // Search backwards, because callers usually want the newest entry.
        for (var at = inLog.Last; at is not null && at.Value.Position.Index >= position.Index; at = at.Previous)
        {
            if (at.Value.Position == position)
            {
                return at.Value.Tags;
            }
        }

        return [];
    }

    /// <summary>Moves a committed entry to the last stage and returns its proposals, or none if this instance did not
    /// propose it.</summary>
    public ImmutableArray<ProposalTag> TakeCommitted(LogPosition position)
    {
        if (inLog.First is not { Value: var first } || first.Position.Index > position.Index)
        {
            return [];
        }

        Invariant.Holds(first.Position == position,
            "a proposal whose entry was overwritten is refused before another is committed");
        inLog.RemoveFirst();
        applying.Enqueue(first);
        applyingCount += first.Tags.Length;
        return first.Tags;
    }

    public void AppliedUpTo(LogIndex index)
    {
        while (applying.TryPeek(out var first) && first.Position.Index <= index)
        {
            applyingCount -= first.Tags.Length;
            Release(applying.Dequeue());
        }
    }

    public ImmutableArray<ProposalTag> TakeBuffered()
    {
        ImmutableArray<ProposalTag> tags = [.. buffered.Select(proposal => proposal.Tag)];
        count -= buffered.Count;
        bytes -= BufferedBytes;
        BufferedBytes = 0;
        buffered.Clear();
        return tags;
    }

    /// <summary>Removes and returns the uncommitted proposals up to <paramref name="last"/>. Proposals that were
    /// already handed out are answered when their entries are applied.</summary>
    public ImmutableArray<ProposalTag> TakeInLog(LogIndex last)
    {
        var tags = ImmutableArray.CreateBuilder<ProposalTag>();
        while (inLog.First is { Value: var first } && first.Position.Index <= last)
        {
            tags.AddRange(first.Tags);
            inLog.RemoveFirst();
            Release(first);
        }

        return tags.ToImmutable();
    }

    /// <summary>Whether writing these entries truncates or replaces the entry at <paramref name="position"/>.</summary>
    public static bool IsOverwritten(LogPosition position, ImmutableArray<Entry> written)
    {
        var place = position.Index.Value - written[0].Index.Value;
        return place >= 0 && (place >= written.Length || written[(int)place].Term != position.Term);
    }

    /// <summary>The renewals and releases of locks may exceed the limits by a quarter, so that a group which other
    /// writes keep full does not cost holders their locks.</summary>
    private bool FitsUrgentReserve(ReadOnlyMemory<byte> command) =>
        count - Options.ProposalsMax < Options.ProposalsMax / 4
        && bytes + command.Length - Options.ProposalBytesMax <= Options.ProposalBytesMax / 4
        && GroupCommand.TryRead(command, FeatureLevels.Known, out var read)
        && read.Kind == GroupCommandKind.Write && read.Write.Request.Type.Has(RequestTraits.Urgent);

    private void Release(Proposed entry)
    {
        count -= entry.Tags.Length;
        bytes -= entry.Bytes;
    }

    private sealed record Proposed(LogPosition Position, ImmutableArray<ProposalTag> Tags, long Bytes);
}
