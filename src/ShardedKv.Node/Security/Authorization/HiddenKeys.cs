using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>The keys under some prefixes, and how ranges and replies look without them.</summary>
internal sealed class HiddenKeys
{
    /// <summary>In ascending order, and without overlaps. The prefixes are text, so each range has an end.</summary>
    private readonly ImmutableArray<KeyRange> _ranges = [];

    public HiddenKeys(IEnumerable<Key> prefixes)
    {
        foreach (var prefix in prefixes.Order().Where(prefix => !Contains(prefix)))
        {
            _ranges = _ranges.Add(KeyRange.Prefix(prefix));
        }
    }

    public bool IsEmpty => _ranges.IsEmpty;

    public bool Contains(Key key) => RangeOf(key) is not null;

    public bool Overlaps(KeyRange range) => _ranges.Any(hidden => !hidden.Intersect(range).IsEmpty);

    /// <summary>The parts of a range that are not hidden, in ascending order.</summary>
    public KeyRange[] VisibleParts(KeyRange range)
    {
        var starts = _ranges.Select(hidden => hidden.To).Prepend(null);
        var ends = _ranges.Select(hidden => hidden.From).Append(null);
        var gaps = starts.Zip(ends, (from, to) => new KeyRange(from, to));
        return [.. gaps.Select(range.Intersect).Where(part => !part.IsEmpty)];
    }

    /// <summary>A listing that has reached a hidden prefix continues behind all of its keys.</summary>
    public Scan Continue(Scan scan)
    {
        if (scan.After is not { } after || RangeOf(after) is not { } hidden)
        {
            return scan;
        }

        var behind = scan.Descending ? new KeyRange(null, hidden.From) : new KeyRange(hidden.To, null);
        return scan with { Range = scan.Range.Intersect(behind), After = null };
    }

    /// <summary>A page that ends among hidden keys names only their prefix as its position.</summary>
    public Scanned RemoveFrom(Scanned page)
    {
        var rows = page.Rows.RemoveAll(row => Contains(row.Key));
        var next = page.Next is { } key && RangeOf(key) is { } hidden ? hidden.From : page.Next;
        return page with { Rows = rows, Count = rows.Length, Next = next };
    }

    public Watched RemoveFrom(Watched news) =>
        news with { Changes = news.Changes.RemoveAll(change => Contains(change.Key)) };

    private KeyRange? RangeOf(Key key)
    {
        foreach (var range in _ranges)
        {
            if (range.Contains(key))
            {
                return range;
            }
        }

        return null;
    }
}
