using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>Hands committed entries to the applier. Those of a busy follower go several at a time, because nobody
/// waits for them, and waking a thread with cold caches costs more than applying a small entry.</summary>
/// <remarks>The first entry after each tick goes at once, so a group with few writes is never delayed.</remarks>
internal sealed class ApplyBacklog(IActorRef applier)
{
    private const int EntriesMax = 32;
    private const int BytesMax = 128 * 1024;

    /// <summary>Applying so much takes a few milliseconds.</summary>
    private const int BriefBytesMax = 2 * BytesMax;

    private List<ApplyEntry<Caller>>? _held;
    private int _bytes;
    private bool _isBusy;

    /// <param name="mayWait">No client and no read waits for the entry.</param>
    public void Add(ApplyEntry<Caller> entry, bool mayWait)
    {
        if (!mayWait || !_isBusy)
        {
            Flush();
            Hand(entry, entry.Entry.Payload.Length);
            _isBusy = true;
            return;
        }

        (_held ??= []).Add(entry);
        _bytes += entry.Entry.Payload.Length;
        if (_held.Count >= EntriesMax || _bytes >= BytesMax)
        {
            Flush();
        }
    }

    public void Tick()
    {
        _isBusy = _held is not null;
        Flush();
    }

    public void Flush()
    {
        if (_held is not null)
        {
            Hand(new ApplyEntries(_held), _bytes);
            (_held, _bytes) = (null, 0);
        }
    }

    private void Hand(object entries, int bytes)
    {
        using var turn = BriefTurns.Expect(isBrief: bytes <= BriefBytesMax);
        applier.Tell(entries);
    }
}

/// <summary>To the applier: consecutive entries that nobody waits for.</summary>
internal sealed record ApplyEntries(IReadOnlyList<ApplyEntry<Caller>> Entries) : IDeadLetterSuppression;
