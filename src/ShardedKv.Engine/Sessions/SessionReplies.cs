using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Sessions;

/// <summary>Holds one session of one shard: its low-water mark and the replies above that mark. Its format is
/// SessionRow in store.proto.</summary>
/// <remarks>The whole session is one row, because a row for each reply would cost two more writes for each
/// command.</remarks>
/// <param name="digest">The request's digest, if the session stands for a single write with an ID; otherwise
/// null.</param>
/// <param name="isNumbered">Whether the session is that of a client that numbers its writes. Each reply then names the
/// write that it answers.</param>
internal sealed class SessionReplies(RequestDigest? digest = null, bool isNumbered = false)
{
    private const int Format = 1;
    private const int RepliesField = 3;
    private const int DigestField = 4;
    private const int NumberedField = 5;

    // Sorted by sequence number, because the row's bytes must not depend on arrival order or hash order. A list is
    // enough, because few replies are kept at a time and most arrive in order.
    private readonly List<KeptReply> replies = new(digest is null ? 0 : 1);

    /// <summary>As <see cref="SessionStamp.Digest"/>.</summary>
    public RequestDigest? Digest => digest;

    public bool IsNumbered => isNumbered;

    /// <summary>The client has finished with every sequence number at or below this one.</summary>
    public long LowWater { get; private set; }

    public int Count => replies.Count;

    /// <summary>The total bytes of the values in the replies.</summary>
    public long ValueBytes { get; private set; }

    /// <summary>Whether the session must be written when the current log entry ends. <see cref="SessionTable"/> sets
    /// and clears this.</summary>
    public bool Touched { get; set; }

    /// <summary>Returns the stored replies up to and including this sequence number.</summary>
    public IEnumerable<KeptReply> UpTo(long sequence) => replies.TakeWhile(reply => reply.Sequence <= sequence);

    /// <summary>Raises the low-water mark, and discards the replies at or below it.</summary>
    /// <returns>False if the mark was already at least this high.</returns>
    public bool RaiseLowWater(long lowWater)
    {
        if (lowWater <= LowWater)
        {
            return false;
        }

        LowWater = lowWater;
        var finished = 0;
        while (finished < replies.Count && replies[finished].Sequence <= lowWater)
        {
            ValueBytes -= replies[finished].Reply.Value.Length;
            finished++;
        }

        replies.RemoveRange(0, finished);
        return true;
    }

    public bool TryGet(long sequence, out StoredReply reply)
    {
        var at = LowerBoundOf(sequence);
        var there = at < replies.Count && replies[at].Sequence == sequence;
        reply = there ? replies[at].Reply : default;
        return there;
    }

    /// <summary>Finds a reply by its write's name. The sequence number is not enough, because several parts of one
    /// request may go to the same shard.</summary>
    public KeptReply Find(SessionId name) =>
        digest is { } own
            ? replies[0] with { Identity = (name, own) }
            : replies.Find(reply => reply.Identity?.Name == name);

    /// <param name="of">The name and digest of the write, in a numbered session; otherwise null.</param>
    public void Add(long sequence, StoredReply reply, (SessionId Name, RequestDigest Digest)? of = null)
    {
        var at = LowerBoundOf(sequence);
        while (at < replies.Count && replies[at].Sequence == sequence)
        {
            // Insert after equal sequence numbers, so that decoding a row reproduces the same order.
            at++;
        }

        replies.Insert(at, new KeptReply(sequence, reply, of));
        ValueBytes += reply.Value.Length;
    }

    public byte[] Encode()
    {
        var size = WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfNumber(LowWater)
            + (digest is null ? 0 : WireWriter.SizeOfMessage(16)) + WireWriter.SizeOfNumber(isNumbered ? 1 : 0);
        foreach (var reply in replies)
        {
            size += WireWriter.SizeOfMessage(reply.Size);
        }

        var bytes = new byte[size];
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        writer.Number(2, LowWater);
        foreach (var reply in replies)
        {
            writer.Message(RepliesField, reply.Size);
            reply.Write(ref writer);
        }

        if (digest is { } request)
        {
            writer.Id(DigestField, request.Value);
        }

        writer.Number(NumberedField, isNumbered ? 1 : 0);
        return bytes;
    }

    public static SessionReplies Decode(ReadOnlyMemory<byte> bytes)
    {
        RequestDigest? digest = null;
        var (lowWater, isNumbered) = (0L, false);
        List<KeptReply> replies = [];
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    reader.ReadFormat(type);
                    break;
                case 2:
                    lowWater = reader.ReadNumber(type);
                    break;
                case RepliesField:
                    replies.Add(KeptReply.Decode(reader.ReadBytes(type)));
                    break;
                case DigestField:
                    digest = new RequestDigest(reader.ReadId(type));
                    break;
                case NumberedField:
                    isNumbered = reader.ReadNumber(type) != 0;
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        var session = new SessionReplies(digest, isNumbered) { LowWater = lowWater };
        foreach (var (sequence, reply, of) in replies)
        {
            session.Add(sequence, reply, of);
        }

        return session;
    }

    /// <summary>Returns the index of the first reply whose sequence number is not below the given one.</summary>
    private int LowerBoundOf(long sequence)
    {
        if (replies.Count == 0 || replies[^1].Sequence < sequence)
        {
            return replies.Count;
        }

        var low = 0;
        var high = replies.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (replies[middle].Sequence < sequence)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
