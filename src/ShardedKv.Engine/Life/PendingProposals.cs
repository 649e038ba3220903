using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>The proposals of one life from Submit to their one answer: buffered, then in the log, then handed out to be applied.
/// The bound counts them until their entry is applied.</summary>
/// <remarks>A proposal that is neither committed nor overwritten waits on after its leader was deposed, since it may be committed yet. Who asked has a
/// deadline of his own.</remarks>
internal sealed class PendingProposals(LifeOptions options)
{
    private readonly Queue<(ProposalTag Tag, ReadOnlyMemory<byte> Command)> buffered = [];

    // In the log and not yet committed; indexes rise, since an overwritten one is taken out before its place is used again.
    private readonly LinkedList<Proposed> inLog = [];

    // Handed out and not yet applied.
    private readonly Queue<Proposed> applying = [];
    private int count;
    private int applyingCount;
    private long bytes;

    public LifeOptions Options { get; set; } = options;

    public bool AnyBuffered => buffered.Count > 0;

    public int BufferedCount => buffered.Count;

    /// <summary>The commands in the log that are not committed yet.</summary>
    public int UncommittedCount => count - buffered.Count - applyingCount;

    /// <summary>Of the commands that are not in the log yet.</summary>
    public long BufferedBytes { get; private set; }

    /// <param name="isOwn">The group's own commands may pass the limits by one command. Clients that keep the queue full
    /// could otherwise hold up a move for ever, even while they wait for that move.</param>
    public bool TryAdd(ProposalTag tag, ReadOnlyMemory<byte> command, bool isOwn)
    {
        var (countThen, bytesThen) = isOwn ? (count, bytes) : (count + 1, bytes + command.Length);
        if (count > 0 && (countThen > Options.ProposalsMax || bytesThen > Options.ProposalBytesMax))
        {
            return false;
        }

        count++;
        bytes += command.Length;
        BufferedBytes += command.Length;
        buffered.Enqueue((tag, command));
        return true;
    }

    /// <summary>The commands of the next entry; they stay buffered until <see cref="MoveToLog"/>.</summary>
    public List<ReadOnlyMemory<byte>> NextEntry()
    {
        var commands = new List<ReadOnlyMemory<byte>>(Math.Min(buffered.Count, Options.EntryCommandsMax));
        var (reading, mayBeTooMany) = (0, buffered.Count > Options.EntryReadingCommandsMax);
        var (size, handOffs) = (0L, 0);
        foreach (var (_, command) in buffered)
        {
            size += command.Length;
            reading += mayBeTooMany && LogRoom.ReadsValues(command) ? 1 : 0;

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

    /// <summary>The first <paramref name="commands"/> buffered ones are now this entry.</summary>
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
        Invariant.Holds(inLog.Last is null || inLog.Last.Value.Position.Index < position.Index, "proposals enter the log in order");
        inLog.AddLast(new Proposed(position, ImmutableCollectionsMarshal.AsImmutableArray(tags), size));
    }

    /// <summary>The log is written again from the first of these entries on: proposals that lay there and are not among them are
    /// taken out.</summary>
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

    /// <summary>Those of an entry that is in the log and not yet committed; empty when it was not proposed in this life.</summary>
    public ImmutableArray<ProposalTag> At(LogPosition position)
    {
        // Asked for the newest, mostly.
        for (var at = inLog.Last; at is not null && at.Value.Position.Index >= position.Index; at = at.Previous)
        {
            if (at.Value.Position == position)
            {
                return at.Value.Tags;
            }
        }

        return [];
    }

    /// <summary>The origins of a committed entry; empty when it was not proposed in this life.</summary>
    public ImmutableArray<ProposalTag> TakeCommitted(LogPosition position)
    {
        if (inLog.First is not { Value: var first } || first.Position.Index > position.Index)
        {
            return [];
        }

        Invariant.Holds(first.Position == position, "a proposal whose entry was overwritten is refused before another is committed");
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

    /// <summary>Takes those in the log up to <paramref name="last"/> that were not handed out to be applied; what was is answered by that.</summary>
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

    /// <summary>Whether a log that goes on with these entries has lost what stood at the position.</summary>
    public static bool IsOverwritten(LogPosition position, ImmutableArray<Entry> written)
    {
        var place = position.Index.Value - written[0].Index.Value;
        return place >= 0 && (place >= written.Length || written[(int)place].Term != position.Term);
    }

    private void Release(Proposed entry)
    {
        count -= entry.Tags.Length;
        bytes -= entry.Bytes;
    }

    private sealed record Proposed(LogPosition Position, ImmutableArray<ProposalTag> Tags, long Bytes);
}
