using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

#pragma warning disable RS0030 // It belongs to a client of the store, which has a clock.

/// <summary>Tells which keys the typed calls of this process have written lately. It can mistake one key for another,
/// which only costs a round trip. The class is thread-safe.</summary>
/// <remarks>A transaction reads such keys at their leaders. The local replica may not have the write yet. And only the
/// leader knows the claims of other processes' updates, which a process that keeps writing a key must respect.
/// </remarks>
internal static class RecentWrites
{
    private const int Slots = 1 << 16;

    /// <summary>When each slot's keys stop being recent, in the lower bits of the monotonic milliseconds.</summary>
    private static readonly int[] Ends = new int[Slots];

    private static readonly int Milliseconds = (int)UpdateTurns.TurnMax.TotalMilliseconds;

    /// <param name="write">Its keys are those of the view, so equal keys of different views count as one.</param>
    public static void Add(KvWrite write)
    {
        var end = Environment.TickCount + Milliseconds;
        if (write.Type.IsOperation)
        {
            Ends[SlotOf(write.Key)] = end;
            return;
        }

        foreach (var part in write.Parts.Where(static part => part.IsWrite))
        {
            Ends[SlotOf(part.Key)] = end;
        }
    }

    public static bool MayHave(Key key) => (uint)(Ends[SlotOf(key)] - Environment.TickCount) <= Milliseconds;

    private static int SlotOf(Key key) => key.GetHashCode() & (Slots - 1);
}
