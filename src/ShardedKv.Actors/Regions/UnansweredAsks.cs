namespace ShardedKv.Actors.Regions;

/// <summary>Holds the asks that wait for a reply, each with the time at which it is given up. The class is not
/// thread-safe.</summary>
internal sealed class UnansweredAsks
{
    private readonly List<(RegionAsk Ask, long End)> _asks = [];

    public bool IsEmpty => _asks.Count == 0;

    public void Add(RegionAsk ask, long end)
    {
        ask.Slot = _asks.Count;
        _asks.Add((ask, end));
    }

    public bool Contains(RegionAsk ask) => ask.Slot < _asks.Count && _asks[ask.Slot].Ask == ask;

    /// <summary>Does nothing if the ask has been removed already.</summary>
    public void Remove(RegionAsk ask)
    {
        if (Contains(ask))
        {
            var last = _asks[^1];
            (_asks[ask.Slot], last.Ask.Slot) = (last, ask.Slot);
            _asks.RemoveAt(_asks.Count - 1);
        }
    }

    /// <summary>Removes and returns the asks that have timed out.</summary>
    public List<RegionAsk> TakeOverdue(long now)
    {
        List<RegionAsk> overdue = [.. _asks.Where(waiting => waiting.End <= now).Select(waiting => waiting.Ask)];
        overdue.ForEach(Remove);
        return overdue;
    }
}
