using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Actors.Memory;

/// <summary>Counts large replies from where they are made until their receiver has taken them. Safe for any thread.
/// </summary>
/// <remarks>
/// Nobody knows how large a read's reply is before it is read, and a thousand small requests can ask for a gigabyte.
/// So a reply that does not fit is dropped, and its region asks again.
/// </remarks>
internal sealed class RepliesInTransit(ClientMemory memory)
{
    /// <summary>Smaller replies are bounded by the number of requests that a region lets out.</summary>
    public const int UncountedBytesMax = 8 * 1024;

    /// <summary>A message to an actor that has stopped is never taken. Its reply is forgotten after this long.</summary>
    private const long LostMilliseconds = 10_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<object, (long Bytes, long Since)> _held = new(ReferenceEqualityComparer.Instance);
    private long _sweptAt;

    /// <summary>Its time is above a router's pauses, so a request that ends in it is answered busy.</summary>
    public static Busy NoRoom { get; } = new(TimeSpan.FromMilliseconds(500));

    /// <summary>What may wait for one peer, so that a slow one leaves room for the others.</summary>
    public long PeerBytesMax => Math.Max(8L << 20, memory.BytesMax / 10);

    /// <summary>A reply of these kinds reports no change, so its request can be asked again.</summary>
    public static bool MayDrop(KvReply reply) =>
        reply is Found or Scanned or LookedUp or Watched or ManyAnswered or EntityRecovered;

    public static bool IsCounted(KvReply reply) => PayloadSize.Of(reply) > UncountedBytesMax;

    /// <returns>The reply, which its receiver passes to <see cref="Release"/>; or <see cref="NoRoom"/>.</returns>
    public KvReply Admit(KvReply reply) => TryHold(reply, PayloadSize.Of(reply), MayDrop(reply)) ? reply : NoRoom;

    /// <param name="reply">A reply in whatever form. It is recognized by its identity.</param>
    public bool TryHold(object reply, long bytes, bool mayDrop)
    {
        if (bytes <= UncountedBytesMax)
        {
            return true;
        }

        lock (_lock)
        {
            var now = Environment.TickCount64;
            ForgetLost(now);
            if (_held.ContainsKey(reply))
            {
                return true;
            }

            if (!mayDrop)
            {
                memory.Take(MemoryUse.Replies, bytes);
            }
            else if (!memory.TryTake(MemoryUse.Replies, bytes))
            {
                return false;
            }

            _held.Add(reply, (bytes, now));
            return true;
        }
    }

    /// <summary>Harmless for a reply that is not counted.</summary>
    public void Release(object reply)
    {
        lock (_lock)
        {
            if (_held.Remove(reply, out var held))
            {
                memory.Release(MemoryUse.Replies, held.Bytes);
            }
        }
    }

    private void ForgetLost(long now)
    {
        if (now - _sweptAt < LostMilliseconds / 10)
        {
            return;
        }

        _sweptAt = now;
        foreach (var (reply, held) in _held)
        {
            if (now - held.Since > LostMilliseconds)
            {
                _held.Remove(reply);
                memory.Release(MemoryUse.Replies, held.Bytes);
            }
        }
    }
}
