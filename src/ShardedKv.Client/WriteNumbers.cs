using System.Globalization;

namespace ShardedKv.Client;

/// <summary>Numbers the writes whose keys the client makes, and tells the cluster with each up to where all are answered.</summary>
/// <remarks>A write needs a key from its first attempt on: a second one, after an answer that was lost, could not be told from another write without it. But a shard keeps what was
/// done under a key for an hour, and then refuses new ones when there are too many; a busy client would come there in a minute. What is answered nobody asks for again.</remarks>
internal sealed class WriteNumbers(TimeProvider time)
{
    /// <summary>From the first number that is not answered to the last of a session. Shards keep some more.</summary>
    public const int SpanMax = 1024;

    /// <summary>A shard keeps a session for an hour from its opening. What has an unknown outcome can be asked for again in the rest of it.</summary>
    public static readonly TimeSpan SessionTimeMax = TimeSpan.FromMinutes(20);

    private readonly Lock _lock = new();
    private Session? _session;

    public WriteNumber Take()
    {
        lock (_lock)
        {
            if (_session is null || _session.Span >= SpanMax || time.GetElapsedTime(_session.Began) > SessionTimeMax)
            {
                _session = new Session(Guid.NewGuid(), time.GetTimestamp());
            }

            return _session.Take(this);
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
            else if (_session == session)
            {
                // Its answer may be asked for yet. It would hold back all that come behind it, so these begin anew.
                _session = null;
            }
        }
    }

    internal sealed class Session(Guid id, long began)
    {
        private long _last;

        public Guid Id => id;

        public long Began => began;

        /// <summary>Numbers without an answer, ascending.</summary>
        public LinkedList<long> Open { get; } = new();

        public long Span => Open.First is { } first ? _last - first.Value + 1 : 0;

        public WriteNumber Take(WriteNumbers of)
        {
            var place = Open.AddLast(++_last);
            return new WriteNumber(of, this, place, Open.First!.Value - 1);
        }
    }

    /// <summary>Of one write, until it is disposed.</summary>
    internal sealed class WriteNumber(WriteNumbers of, Session session, LinkedListNode<long> place, long done) : IDisposable
    {
        /// <summary>Nobody will ask for its answer again.</summary>
        public bool IsAnswered { get; set; }

        /// <inheritdoc />
        public void Dispose() => of.Return(session, place, IsAnswered);

        /// <summary>As the header Write-Number has it.</summary>
        public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{session.Id:n};{place.Value};{done}");
    }
}
