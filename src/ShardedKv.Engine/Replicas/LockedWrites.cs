using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Core.Replicas;

/// <summary>Keeps writes from starving that find their keys locked by one transaction after the other. Once one has been turned away for long, its next attempt is kept back, and goes into
/// the log right behind the step that frees its key; the one that has waited longest first.</summary>
/// <remarks>To keep an attempt back is what a network may do too, so nothing of this is in the log, and a new leader begins without it. Rejected: a line for all that wait. A key would then
/// be idle until the first in line asks again, while most writes get through at their second attempt.</remarks>
/// <param name="submit">Hands a write to the log.</param>
internal sealed class LockedWrites<TOrigin>(Action<TOrigin, ReadOnlyMemory<byte>> submit)
    where TOrigin : notnull
{
    /// <summary>Further ones ask again like any other.</summary>
    public const int WaitingMax = 1_024;

    public static readonly TimeSpan StarvesAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>Its key may have been freed just before it came.</summary>
    public static readonly TimeSpan KeptMax = TimeSpan.FromMilliseconds(100);

    /// <summary>Who has not been turned away for so long is through, or has given up.</summary>
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromSeconds(1);

    private readonly Dictionary<TOrigin, (MonotonicTime First, MonotonicTime Last)> refused = [];

    // By how long they have waited.
    private readonly List<Kept> kept = [];

    /// <summary>Of the writes that are kept back.</summary>
    public int Count => kept.Count;

    /// <summary>An applied entry has told it that a key is locked.</summary>
    public void Refused(TOrigin origin, MonotonicTime now)
    {
        if (refused.TryGetValue(origin, out var before))
        {
            refused[origin] = (before.First, now);
        }
        else if (refused.Count < WaitingMax)
        {
            refused[origin] = (now, now);
        }
    }

    /// <summary>Each is submitted exactly once, now or within <see cref="KeptMax"/> and a tick.</summary>
    public void Write(TOrigin origin, ReadOnlyMemory<byte> command, MonotonicTime now)
    {
        if (refused.Count > 0 && kept.Count < WaitingMax && refused.TryGetValue(origin, out var times) && HasPassed(StarvesAfter, times.First, now) && RequestOf(command) is { } request)
        {
            var write = new Kept(origin, command, [.. TransactionWrites.KeysOf(request).Select(Key.Of)], StepOf(request)?.Kind == StepKind.Prepare, times.First, now);
            kept.Insert(kept.FindLastIndex(other => other.Since <= write.Since) + 1, write);
            return;
        }

        submit(origin, command);
        if (kept.Count > 0 && RequestOf(command) is { } other && StepOf(other) is { Kind: StepKind.Resolve } resolve)
        {
            Freed([.. resolve.Keys.Select(Key.Of)]);
        }
    }

    public void Tick(MonotonicTime now)
    {
        if (refused.Count + kept.Count == 0)
        {
            return;
        }

        Submit(write => HasPassed(KeptMax, write.At, now));
        foreach (var (origin, times) in refused)
        {
            if (HasPassed(ForgottenAfter, times.Last, now))
            {
                refused.Remove(origin);
            }
        }
    }

    /// <summary>The replica ends, and is to refuse them.</summary>
    public void SubmitAll() => Submit(static _ => true);

    private static bool HasPassed(TimeSpan time, MonotonicTime since, MonotonicTime now) => now.Milliseconds - since.Milliseconds >= time.TotalMilliseconds;

    private static RequestView? RequestOf(ReadOnlyMemory<byte> command) =>
        GroupCommand.TryRead(command, FeatureLevels.Known, out var read) && read.Kind == GroupCommandKind.Write ? read.Write.Request : null;

    private static StepView? StepOf(in RequestView request) => request.Kind == RequestKind.Transaction ? TransactionCodec.Read(request.Value) : null;

    /// <summary>Who would only find a key locked again, by one that goes before it, stays for that one's end.</summary>
    private void Freed(HashSet<Key> free)
    {
        HashSet<Key> locked = [];
        Submit(write =>
        {
            var goes = free.Overlaps(write.Keys) && !locked.Overlaps(write.Keys);
            locked.UnionWith(goes && write.Locks ? write.Keys : []);
            return goes;
        });
    }

    /// <param name="goes">Is asked once about each, in their order.</param>
    private void Submit(Predicate<Kept> goes) => kept.RemoveAll(write =>
    {
        if (!goes(write))
        {
            return false;
        }

        submit(write.Origin, write.Command);
        return true;
    });

    /// <param name="Locks">Its keys stay locked when it is done.</param>
    /// <param name="Since">When it was turned away first.</param>
    /// <param name="At">When this attempt came.</param>
    private sealed record Kept(TOrigin Origin, ReadOnlyMemory<byte> Command, Key[] Keys, bool Locks, MonotonicTime Since, MonotonicTime At);
}
