using System.Buffers.Text;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Records the newest revision that a client has seen in each shard. A read at <see cref="ReadTier.Session"/> never
/// returns older data than its token, and a <see cref="Watch"/> uses a token as its position.
/// </summary>
/// <remarks>
/// <para>
/// A token is immutable. Start with <see cref="Empty"/>, and after each reply replace it with
/// <c>token.With(reply.Mark)</c>. For replies with a <c>Seen</c> token, use <see cref="Merge"/>.
/// </para>
/// <para>
/// A token belongs to one cluster. Any other cluster, even one that was restored from a backup of it, rejects the token
/// with <see cref="RejectReason.OtherCluster"/>.
/// </para>
/// <para>
/// A token that is ahead of its shard, as after older copies of the disks were put back, is rejected in the same way.
/// If it is only one revision ahead, a session read gets <c>TooStale</c>. A replica that merely lags never rejects it.
/// </para>
/// </remarks>
public sealed class SessionToken : IEquatable<SessionToken>
{
    /// <summary>
    /// The most shards that a token can name, which is the most that a cluster can have. Further marks are ignored.
    /// </summary>
    public const int MarksMax = ConfigurationRules.ShardsMax;

    private const int Format = 1;
    private const int MarksField = 2;
    private const int ClusterField = 3;

    // Ascending by shard, each once, revisions from 1.
    private readonly ImmutableArray<ShardMark> marks;

    // Of one watch's answer, thousands may ask.
    private string? text;

    private SessionToken(ClusterId? cluster, ImmutableArray<ShardMark> marks)
    {
        Cluster = cluster;
        this.marks = marks;
    }

    /// <summary>The token of a client that has seen nothing yet. Any replica can serve a read with it.</summary>
    public static SessionToken Empty { get; } = new(null, []);

    /// <summary>True if the token names no shard.</summary>
    public bool IsEmpty => marks.IsEmpty;

    /// <summary>
    /// The cluster that the token belongs to, or null if the token is not tied to one, as <see cref="Empty"/> is not.
    /// </summary>
    public ClusterId? Cluster { get; }

    /// <summary>The newest revision seen in each shard, ordered by shard.</summary>
    public ImmutableArray<ShardMark> Marks => marks;

    /// <summary>
    /// Returns the newest revision seen in a shard, or revision 0 if the token does not name the shard.
    /// </summary>
    public Revision Of(ShardId shard) => PlaceOf(shard) is var place and >= 0 ? marks[place].Revision : default;

    /// <summary>Returns a token with only this shard's mark and no <see cref="Cluster"/>.</summary>
    public SessionToken Only(ShardId shard) =>
        PlaceOf(shard) is var place and >= 0 ? (marks.Length == 1 && Cluster is null ? this : new SessionToken(null, [marks[place]])) : Empty;

    /// <summary>Returns a token that also covers what a reply has read or written, in one shard or in
    /// several.</summary>
    public SessionToken After(KvReply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        var seen = reply.ReceivedToken is { } received && TryParse(received, out var parsed)
            ? parsed
            : reply.SeenInShards;
        return seen is null ? With(reply.Mark) : Including(seen);
    }

    /// <summary>Returns a token that also covers all that <paramref name="other"/> has seen.</summary>
    internal SessionToken Including(SessionToken other) =>
        other.Marks.Aggregate(this, (token, mark) => token.With(mark with { Cluster = other.Cluster }));

    /// <summary>Returns a token that also covers <paramref name="mark"/>.</summary>
    /// <param name="mark">
    /// Usually a reply's <see cref="KvReply.Mark"/>. The token is returned unchanged if the mark is null, is not newer,
    /// or comes from another cluster.
    /// </param>
    public SessionToken With(ShardMark? mark)
    {
        if (mark is not { } seen || seen.Revision <= Of(seen.Shard) || (Cluster is { } own && seen.Cluster is { } its && own != its))
        {
            return this;
        }

        var cluster = Cluster ?? seen.Cluster;
        seen = seen with { Cluster = null };
        var place = PlaceOf(seen.Shard);
        if (place >= 0)
        {
            return new SessionToken(cluster, marks.SetItem(place, seen));
        }

        return marks.Length == MarksMax ? this : new SessionToken(cluster, marks.Insert(~place, seen));
    }

    /// <summary>The same for many marks at once, in any order.</summary>
    internal SessionToken Reach(IEnumerable<ShardMark> seen, ClusterId cluster)
    {
        var newest = new SortedDictionary<int, long>();
        foreach (var mark in marks.Concat(seen).Where(mark => mark.Revision.Value > 0))
        {
            newest[mark.Shard.Value] = Math.Max(newest.GetValueOrDefault(mark.Shard.Value), mark.Revision.Value);
        }

        return new SessionToken(cluster, [.. newest.Take(MarksMax).Select(mark => new ShardMark(new ShardId(mark.Key), new Revision(mark.Value)))]);
    }

    /// <summary>Makes a token of marks in any order. Of several marks for one shard, the newest counts.</summary>
    internal static SessionToken FromMarks(IEnumerable<ShardMark> seen, ClusterId? cluster)
    {
        // Every reply of a scan or a lookup has such a token, so this sorts and thins out one array.
        var all = seen.ToArray();
        all.AsSpan().Sort(static (one, other) => one.Shard.Value != other.Shard.Value
            ? one.Shard.Value.CompareTo(other.Shard.Value)
            : other.Revision.Value.CompareTo(one.Revision.Value));
        var count = 0;
        foreach (var mark in all)
        {
            if (mark.Revision.Value > 0 && count < MarksMax && (count == 0 || all[count - 1].Shard != mark.Shard))
            {
                all[count++] = mark with { Cluster = null };
            }
        }

        Array.Resize(ref all, count);
        return count == 0 ? Empty : new SessionToken(cluster, ImmutableCollectionsMarshal.AsImmutableArray(all));
    }

    /// <summary>Returns a token that covers both tokens, with the higher revision for each shard.</summary>
    /// <exception cref="ArgumentException">The tokens belong to different clusters.</exception>
    public SessionToken Merge(SessionToken other) => Cluster is { } own && other.Cluster is { } its && own != its
        ? throw new ArgumentException(
            $"A token of cluster {its} cannot be merged with a token of cluster {own}.", nameof(other))
        : other.marks.Aggregate(this, (token, mark) => token.With(mark with { Cluster = other.Cluster }));

    /// <summary>
    /// Encodes the token as base64url text, which is safe in URLs and HTTP headers. <see cref="TryParse"/> reads it
    /// back.
    /// </summary>
    public string ToText() => text ??= Base64Url.EncodeToString(Encode());

    /// <summary>Parses the text that <see cref="ToText"/> produces.</summary>
    /// <returns>False if the text is not a valid token.</returns>
    public static bool TryParse(string text, out SessionToken token)
    {
        token = Empty;
        if (!Base64Url.IsValid(text))
        {
            return false;
        }

        try
        {
            token = Decode(Base64Url.DecodeFromChars(text));
            return true;
        }
        catch (CoreFormatException)
        {
            return false;
        }
    }

    public bool Equals(SessionToken? other) => other is not null && Cluster == other.Cluster && marks.AsSpan().SequenceEqual(other.marks.AsSpan());

    public override bool Equals(object? obj) => Equals(obj as SessionToken);

    public override int GetHashCode() => marks.Aggregate(Cluster.GetHashCode(), HashCode.Combine);

    /// <summary>Lists the marks for debugging. Use <see cref="ToText"/> to store or send a token.</summary>
    public override string ToString() => string.Join(',', marks);

    /// <summary>SessionTokenMessage of log.proto.</summary>
    internal byte[] Encode()
    {
        var size = 0;
        foreach (var mark in marks)
        {
            size += WireWriter.SizeOfVarint((ulong)mark.Shard.Value) + WireWriter.SizeOfVarint((ulong)mark.Revision.Value);
        }

        var bytes = new byte[WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfBytes(size) + (Cluster is null ? 0 : WireWriter.SizeOfMessage(16))];
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        if (size > 0)
        {
            writer.Message(MarksField, size);
            foreach (var mark in marks)
            {
                writer.Varint((ulong)mark.Shard.Value);
                writer.Varint((ulong)mark.Revision.Value);
            }
        }

        if (Cluster is { } cluster)
        {
            writer.Id(ClusterField, cluster.Value);
        }

        return bytes;
    }

    /// <exception cref="CoreFormatException">No token.</exception>
    internal static SessionToken Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return fields.Format() == Format
            ? Unpack(fields.Id(ClusterField) is { } id ? new ClusterId(id) : null, fields.Bytes(MarksField))
            : throw new CoreFormatException("the token has no valid format number");
    }

    private static SessionToken Unpack(ClusterId? cluster, ReadOnlyMemory<byte> packed)
    {
        var marks = ImmutableArray.CreateBuilder<ShardMark>();
        var last = -1L;
        var reader = new WireReader(packed);
        while (!reader.IsAtEnd)
        {
            var (shard, revision) = ((long)reader.ReadVarint(), (long)reader.ReadVarint());
            if (shard <= last || shard > int.MaxValue || revision < 1 || marks.Count == MarksMax)
            {
                throw new CoreFormatException(
                    $"entry {marks.Count + 1} of the token is invalid: "
                    + $"shard {shard} (after shard {last}) at revision {revision}");
            }

            marks.Add(new ShardMark(new ShardId((int)shard), new Revision(revision)));
            last = shard;
        }

        return new SessionToken(cluster, marks.ToImmutable());
    }

    /// <returns>The complement of where it would stand when it is not there.</returns>
    private int PlaceOf(ShardId shard)
    {
        var (low, high) = (0, marks.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            if (marks[middle].Shard == shard)
            {
                return middle;
            }

            (low, high) = marks[middle].Shard < shard ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }
}
