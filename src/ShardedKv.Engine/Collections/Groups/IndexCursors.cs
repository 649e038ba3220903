using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Walks the keys of several ranges under one prefix, one range after another.</summary>
internal sealed class RangeKeys : KeyCursor
{
    private readonly Func<int, KeyCursor> _open;
    private readonly int _count;
    private KeyCursor? _range;
    private int _opened;

    private RangeKeys(int count, Func<int, KeyCursor> open) => (_count, _open) = (count, open);

    public static KeyCursor Of(
        IStoreSnapshot snapshot, byte[] prefix, FieldRanges ranges, bool descending, int keysExpected) =>
        ranges.All is [var only] ? Open(snapshot, prefix, only, descending, keysExpected)
            : OfEach(snapshot, prefix, ranges, descending, keysExpected);

    public override bool MoveNext()
    {
        while (_range?.MoveNext() != true)
        {
            if (_opened == _count)
            {
                return false;
            }

            _range = _open(_opened++);
        }

        Current = _range.Current;
        return true;
    }

    public override ReadOnlyMemory<byte> Ahead(int count) => _range!.Ahead(count);

    public override int Pass(int countMax, ReadOnlySpan<byte> bound, KeyEndings endings)
    {
        var count = _range!.Pass(countMax, bound, endings);
        Current = _range.Current;
        return count;
    }

    private static RangeKeys OfEach(
        IStoreSnapshot snapshot, byte[] prefix, FieldRanges ranges, bool descending, int keysExpected) => new(
        ranges.All.Length,
        number => Open(snapshot, prefix, ranges.All[descending ? ^(number + 1) : number], descending, keysExpected));

    private static KeyCursor Open(
        IStoreSnapshot snapshot, byte[] prefix, FieldRange range, bool descending, int keysExpected)
    {
        var keys = new StoreRange(
            [.. prefix, .. range.From], range.To is { } to ? [.. prefix, .. to] : KeyRange.EndOf(prefix)!);
        return IListsRows.Keys(snapshot, new(prefix, keys, descending, keysExpected));
    }
}

/// <summary>Merges the keys of a few cursors into one order. A cursor moves on only when its next key is needed.
/// </summary>
/// <param name="cursors">The array is changed.</param>
internal sealed class MergedKeys<TCursor>(TCursor[] cursors, bool descending) : KeyCursor
    where TCursor : KeyCursor
{
    /// <summary>The cursors that have not ended come first.</summary>
    private int _left = cursors.Length;

    private int _taken = -1;

    /// <summary>The cursor that stands on <see cref="KeyCursor.Current"/>.</summary>
    public TCursor Source => cursors[_taken];

    /// <summary>The cursors that have not ended.</summary>
    public ReadOnlySpan<TCursor> Left => cursors.AsSpan(0, _left);

    public override ReadOnlyMemory<byte> Ahead(int count) => _left == 1 ? Source.Ahead(count) : Current;

    public override int Pass(int countMax, ReadOnlySpan<byte> bound, KeyEndings endings)
    {
        var count = _left == 1 ? Source.Pass(countMax, bound, endings) : 0;
        Current = Source.Current;
        return count;
    }

    public override bool MoveNext()
    {
        for (var place = _taken < 0 ? _left - 1 : Math.Min(_taken, _left - 1); place >= Math.Max(0, _taken); place--)
        {
            if (!cursors[place].MoveNext())
            {
                cursors[place] = cursors[--_left];
            }
        }

        _taken = 0;
        for (var place = 1; place < _left; place++)
        {
            if ((cursors[place].Current.Span.SequenceCompareTo(cursors[_taken].Current.Span) > 0) == descending)
            {
                _taken = place;
            }
        }

        Current = _left > 0 ? cursors[_taken].Current : default;
        return _left > 0;
    }
}
