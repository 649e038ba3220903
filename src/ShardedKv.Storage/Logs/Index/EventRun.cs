namespace ShardedKv.Storage.Logs.Index;

/// <summary>
/// Holds the locations of events that have one persistence id and consecutive sequence numbers, and are in one segment.
/// Each event needs eight bytes of memory.
/// </summary>
internal sealed class EventRun
{
    private EventLocation[] locations;
    private int start;

    public EventRun(long segment, long first, EventLocation place)
    {
        Segment = segment;
        First = first;
        locations = [place];
        Count = 1;
    }

    private EventRun(long segment, long first, EventLocation[] locations)
    {
        Segment = segment;
        First = first;
        this.locations = locations;
        Count = locations.Length;
    }

    public long Segment { get; }

    public long First { get; private set; }

    public long End => First + Count;

    public int Count { get; private set; }

    public EventLocation this[long sequence] => locations[start + (int)(sequence - First)];

    public bool IsContinuedBy(long segment, long sequence) => segment == Segment && sequence == End;

    public void Add(EventLocation place)
    {
        if (start + Count == locations.Length)
        {
            // If more than half of the array is unused at the front, shifting the elements is cheaper than growing it.
            var grown = start > Count ? locations : new EventLocation[Math.Max(4, Count * 2)];
            Array.Copy(locations, start, grown, 0, Count);
            (locations, start) = (grown, 0);
        }

        locations[start + Count++] = place;
    }

    public EventLocation RemoveFirst()
    {
        Count--;
        First++;
        return locations[start++];
    }

    /// <summary>Removes the events from <paramref name="sequence"/> on, and returns them as a new run.</summary>
    public EventRun SplitAt(long sequence)
    {
        var kept = (int)(sequence - First);
        var rest = new EventRun(Segment, sequence, locations[(start + kept)..(start + Count)]);
        Count = kept;
        return rest;
    }
}
