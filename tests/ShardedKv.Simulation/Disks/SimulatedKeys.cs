using ShardedKv.Engine.Store;

namespace ShardedKv.Simulation.Disks;

/// <summary>Passes runs of keys as a real store does within its cached blocks, which here have four keys.</summary>
internal sealed class SimulatedKeys(ReadOnlyMemory<byte>[] keys, bool descending) : KeyCursor
{
    private const int BlockKeys = 4;

    private int _place = -1;

    private int LeftInBlock => Math.Min(keys.Length - 1 - _place, BlockKeys - 1 - (_place % BlockKeys));

    public override bool MoveNext()
    {
        Current = keys.ElementAtOrDefault(++_place);
        return _place < keys.Length;
    }

    public override ReadOnlyMemory<byte> Ahead(int count) => keys[_place + Math.Min(count, LeftInBlock)];

    public override int Pass(int countMax, ReadOnlySpan<byte> bound, KeyEndings endings)
    {
        var count = 0;
        for (; count < countMax && LeftInBlock > 0 && keys[_place + 1].Span is var next && endings.Fit(next)
            && (bound.IsEmpty || (descending ? bound.SequenceCompareTo(next) : next.SequenceCompareTo(bound)) < 0);
                count++)
        {
            MoveNext();
        }

        return count;
    }
}
