namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>What all clients know together of the number that they count up under a lock. Its value says who wrote it: <c>17 holder</c>.</summary>
internal sealed class Counts(Story story)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, string> _written = [];
    private readonly HashSet<string> _refused = [];
    private long _token;
    private long _first;

    /// <summary>The highest that a write was acknowledged for.</summary>
    public long Highest { get; private set; }

    /// <summary>Of writes.</summary>
    public int Done => _written.Count;

    /// <summary>Writes and reads that came after the lock had passed on.</summary>
    public int Refused => _refused.Count;

    /// <summary>The highest token that somebody has got.</summary>
    public long Token
    {
        get
        {
            lock (_lock)
            {
                return _token;
            }
        }
    }

    /// <summary>What a run before has left.</summary>
    public void Begin(long number) => (Highest, _first) = (number, number);

    /// <summary>At the end: each number up to this one was written by somebody who knows.</summary>
    public void End(long number)
    {
        if (number != Highest || _written.Count != number - _first)
        {
            story.DidNotHold($"the number is {number} at the end, after {_written.Count} writes from {_first} to {Highest}");
        }
    }

    /// <param name="before">What <see cref="Token"/> was when this lock was asked for.</param>
    public void Locked(string holder, long token, long before)
    {
        lock (_lock)
        {
            _token = Math.Max(_token, token);
            if (token <= before)
            {
                story.DidNotHold($"{holder} got the lock's token {token} after somebody had got {before}");
            }
        }
    }

    /// <param name="before">What <see cref="Highest"/> was when it was asked.</param>
    public void Read(string holder, long number, string writer, long before)
    {
        lock (_lock)
        {
            if (number < before)
            {
                story.DidNotHold($"{holder} read {number} under the lock after {before} was written");
            }

            if (_refused.Contains(writer))
            {
                story.DidNotHold($"{holder} read {number} from {writer}, whose write was refused");
            }
        }
    }

    public void Written(string holder, long number)
    {
        lock (_lock)
        {
            Highest = Math.Max(Highest, number);
            if (!_written.TryAdd(number, holder))
            {
                story.DidNotHold($"{holder} wrote {number} over that of {_written[number]}, which nobody had read: a count is lost");
            }
        }
    }

    public void TooLate(string holder)
    {
        lock (_lock)
        {
            _refused.Add(holder);
        }
    }
}
