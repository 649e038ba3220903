using ShardedKv.Core.Sessions;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Sessions;

/// <summary>One session in one shard: its low-water mark and the replies above it (SessionRow of store.proto).</summary>
/// <remarks>All of it is one row: a row for each reply would cost two more writes for each command.</remarks>
/// <param name="digest">Of the one request that the session is; null when it is one for many.</param>
/// <param name="isNumbered">Of a client that numbers its writes: each reply says what it answers.</param>
internal sealed class SessionReplies(RequestDigest? digest = null, bool isNumbered = false)
{
    private const int Format = 1;
    private const int RepliesField = 3;
    private const int DigestField = 4;
    private const int NumberedField = 5;

    // Sorted by sequence, because the row's bytes must not depend on the order of arrival or of a hash. A list: few replies
    // are kept at a time, and most arrive in order.
    private readonly List<KeptReply> replies = new(digest is null ? 0 : 1);

    /// <summary>As <see cref="SessionStamp.Digest"/>.</summary>
    public RequestDigest? Digest => digest;

    public bool IsNumbered => isNumbered;

    /// <summary>Every sequence at or below it is finished at the client.</summary>
    public long LowWater { get; private set; }

    public int Count => replies.Count;

    /// <summary>Bytes of the values in the replies.</summary>
    public long ValueBytes { get; private set; }

    /// <summary>Written when the entry that touched it ends; cleared by the table.</summary>
    public bool Touched { get; set; }

    /// <summary>What is kept of sequences up to this one.</summary>
    public IEnumerable<KeptReply> UpTo(long sequence) => replies.TakeWhile(reply => reply.Sequence <= sequence);

    /// <returns>False when the mark was there already.</returns>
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
        var at = PlaceOf(sequence);
        var there = at < replies.Count && replies[at].Sequence == sequence;
        reply = there ? replies[at].Reply : default;
        return there;
    }

    /// <summary>By its name, and not by its sequence: parts of one request may go to one shard.</summary>
    public KeptReply Find(SessionId name) => digest is { } own ? replies[0] with { Of = (name, own) } : replies.Find(reply => reply.Of?.Name == name);

    /// <param name="of">In a numbered session: what is answered.</param>
    public void Add(long sequence, StoredReply reply, (SessionId Name, RequestDigest Digest)? of = null)
    {
        var at = PlaceOf(sequence);
        while (at < replies.Count && replies[at].Sequence == sequence)
        {
            // Behind them, so that a row that is read again is the same.
            at++;
        }

        replies.Insert(at, new KeptReply(sequence, reply, of));
        ValueBytes += reply.Value.Length;
    }

    public byte[] Encode()
    {
        var size = WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfNumber(LowWater) + (digest is null ? 0 : WireWriter.SizeOfMessage(16)) + WireWriter.SizeOfNumber(isNumbered ? 1 : 0);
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

    /// <summary>Where the sequence stands or would stand.</summary>
    private int PlaceOf(long sequence)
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
