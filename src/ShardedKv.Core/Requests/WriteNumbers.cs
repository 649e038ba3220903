namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It belongs to a client of the store, which has a clock and random ids.
/// <summary>Numbers the writes whose ids a client makes itself, so that shards can forget their answers.</summary>
/// <remarks>
/// A write needs an id from its first attempt on, or a retry could not be told from another write. But a shard keeps
/// the answer to an id for an hour and refuses new ids when it has too many, which a busy client would reach in a
/// minute. Each number also says up to where all writes of its session are answered; nobody asks for those again.
/// </remarks>
internal sealed class WriteNumbers(TimeProvider time)
{
    /// <summary>The distance from a session's first unanswered number to its last. Shards keep some more.</summary>
    public const int SpanMax = 1024;

    /// <summary>A shard keeps a session for an hour. The rest of that hour is left for retries.</summary>
    public static readonly TimeSpan SessionTimeMax = TimeSpan.FromMinutes(20);

    private readonly Lock _lock = new();

    /// <summary>More than one only while more than <see cref="SpanMax"/> writes overlap. A full session is used again
    /// later, because each new one takes a place in every shard for an hour.</summary>
    private readonly List<Session> _sessions = [];

    /// <summary>A shorter time leaves more of the hour for retries, and takes more places in the shards.</summary>
    public TimeSpan SessionTime { get; init; } = SessionTimeMax;

    public Taken Take()
    {
        lock (_lock)
        {
            _sessions.RemoveAll(session => time.GetElapsedTime(session.Began) > SessionTime);
            if (_sessions.Find(static session => session.Span < SpanMax) is not { } free)
            {
                _sessions.Add(free = new Session(Guid.NewGuid(), time.GetTimestamp()));
            }

            return free.Take(this);
        }
    }

    private void Return(Session session, LinkedListNode<long> place, bool isAnswered)
    {
        lock (_lock)
        {
            if (isAnswered)
            {
                session.Open.Remove(place);
            }
            else
            {
                // Its answer may be asked for yet, so shards could forget none of the session's later answers.
                _sessions.Remove(session);
            }
        }
    }

    internal sealed class Session(Guid id, long began)
    {
        private long _last;

        public long Began => began;

        /// <summary>The numbers without an answer, in ascending order.</summary>
        public LinkedList<long> Open { get; } = new();

        public long Span => Open.First is { } first ? _last - first.Value + 1 : 0;

        public Taken Take(WriteNumbers of)
        {
            var place = Open.AddLast(++_last);
            return new Taken(of, this, place, new WriteNumber(id, _last, Open.First!.Value - 1));
        }
    }

    /// <summary>The number of one write. Dispose it when the write has ended.</summary>
    internal sealed class Taken(WriteNumbers of, Session session, LinkedListNode<long> place, WriteNumber number)
        : IDisposable
    {
        public WriteNumber Number => number;

        /// <summary>Nobody will ask for its answer again.</summary>
        public bool IsAnswered { get; set; }

        public void Dispose() => of.Return(session, place, IsAnswered);
    }
}
