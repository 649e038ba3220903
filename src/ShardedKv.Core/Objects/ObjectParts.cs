using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>An object's stored parts.</summary>
internal sealed class ObjectParts(ObjectRequests store, Guid id)
{
    /// <summary>On their way at once, in either direction. What is in memory of an object is as many parts, whatever its length.</summary>
    public const int AtOnce = 16;

    /// <param name="from">The first one's number.</param>
    /// <param name="end">Behind the last one's.</param>
    /// <exception cref="ObjectException">One is missing or damaged, or the store does not answer.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(int from, int end, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var asked = new Queue<Task<ReadOnlyMemory<byte>>>();
        for (var next = from; next < end || asked.Count > 0;)
        {
            // A blocking call reads in whole rounds, because a read that outlasts it would need the thread pool.
            var isBlocking = BlockingCall.Current is not null;
            var askedMax = isBlocking && asked.Count > 0 ? 0 : AtOnce;
            while (next < end && asked.Count < askedMax)
            {
                asked.Enqueue(ReadAsync(next++, cancellation));
            }

            if (isBlocking)
            {
                await Task.WhenAll((IEnumerable<Task>)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            yield return await asked.Dequeue().ConfigureAwait(false);
        }
    }

    /// <summary>Stores a part where there is none of its number.</summary>
    /// <param name="stored">Sealed (<see cref="ObjectPart"/>).</param>
    /// <param name="mayBeThere">Likely enough for a look before the bytes are sent.</param>
    /// <returns>False: there is one with other bytes, which stays.</returns>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public async Task<bool> TryAddAsync(int number, byte[] stored, bool mayBeThere, CancellationToken cancellation)
    {
        if (mayBeThere && await FindAsync(number, cancellation).ConfigureAwait(false) is { } there)
        {
            return there.Value.Span.SequenceEqual(stored);
        }

        return await store.AskAsync(new CompareAndSet(ObjectKeys.Part(id, number), new IfAbsent(), stored), cancellation).ConfigureAwait(false) switch
        {
            Done => true,

            // As a rule by this very request, whose first answer was lost.
            ConditionFailed => await FindAsync(number, cancellation).ConfigureAwait(false) is { } found && found.Value.Span.SequenceEqual(stored),
            var reply => throw ObjectException.Stuck($"Part {number} cannot be stored", reply),
        };
    }

    /// <summary>How many there are without a gap from the first one on, and the number behind the last one: parts arrive in any order.</summary>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public async Task<(int Count, int End)> CountAsync(CancellationToken cancellation)
    {
        var (count, end) = (0, 0);
        var scan = new Scan(ObjectKeys.Parts(id)) { Content = ScanContent.Keys, Limit = Scan.LimitMax };
        while (true)
        {
            var reply = await store.AskAsync(scan, cancellation).ConfigureAwait(false);
            var part = reply as Scanned ?? throw ObjectException.Stuck("The upload's parts cannot be listed", reply);
            foreach (var row in part.Rows)
            {
                end = ObjectKeys.NumberOf(row.Key) + 1;
                count += end == count + 1 ? 1 : 0;
            }

            if (part.Next is null)
            {
                return (count, end);
            }

            scan = scan with { After = part.Next };
        }
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(int number, CancellationToken cancellation)
    {
        var found = await FindAsync(number, cancellation).ConfigureAwait(false)
            ?? throw new ObjectException(
                "The object was replaced or deleted while it was being read. Read the key again. If that fails too, "
                + "an abandoned restore or a recovery has left it without a part, so restore or delete the key.");
        return ObjectPart.Open(found.Value) ?? throw new ObjectException($"Part {number} of the object is damaged in the store. Restore the key from a backup.", found);
    }

    /// <returns>Null: there is no such part.</returns>
    private async Task<Found?> FindAsync(int number, CancellationToken cancellation)
    {
        // A part never changes: whichever replica has it will do.
        var part = new Get(ObjectKeys.Part(id, number)) { Tier = ReadTier.Eventual };
        var reply = await store.AskAsync(part, cancellation).ConfigureAwait(false);
        reply = reply is NotFound
            ? await store.AskAsync(part with { Tier = ReadTier.Linearizable }, cancellation).ConfigureAwait(false)
            : reply;
        return reply is Found or NotFound
            ? reply as Found
            : throw new ObjectException($"Cannot read part {number} of the object: {reply}. Try again later.", reply);
    }
}
