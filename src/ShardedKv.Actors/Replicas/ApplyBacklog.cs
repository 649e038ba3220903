using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>Hands committed entries to the applier. Those of a busy follower go several at a time, because nobody
/// waits for them, and waking a thread with cold caches costs more than applying a small entry.</summary>
/// <remarks>The first entry after each tick goes at once, so a group with few writes is never delayed.</remarks>
internal sealed class ApplyBacklog(IActorRef applier)
{
    private const int EntriesMax = 32;
    private const int BytesMax = 128 * 1024;

    private List<ApplyEntry<Caller>>? _held;
    private int _bytes;
    private bool _isBusy;

    /// <param name="mayWait">True if no client and no read waits for the entry.</param>
    public void Add(ApplyEntry<Caller> entry, bool mayWait)
    {
        if (!mayWait || !_isBusy)
        {
            Flush();
            applier.Tell(entry);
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
            applier.Tell(new ApplyEntries(_held));
            (_held, _bytes) = (null, 0);
        }
    }
}

/// <summary>Tells the applier to apply consecutive entries that no client waits for.</summary>
internal sealed record ApplyEntries(IReadOnlyList<ApplyEntry<Caller>> Entries) : IDeadLetterSuppression;
