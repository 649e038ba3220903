using System.Globalization;
using System.Numerics;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Checks;

/// <summary>What every key holds after every revision of its shard: a second implementation of the store's commands, slow and simple.</summary>
/// <param name="fastestPerMille">The rate of the fastest clock.</param>
internal sealed class ReferenceStore(int fastestPerMille = 1000)
{
    private static readonly Version Absent = new(0, null, null);

    private readonly Dictionary<Key, List<Version>> _keys = [];

    // When each revision of a shard was made.
    private readonly Dictionary<ShardId, List<TimeSpan>> _revisions = [];
    private readonly Dictionary<ShardId, List<(Key Key, string? Value)>> _changes = [];
    private readonly List<(Key Key, Revision Revision)> _expired = [];

    /// <summary>So much time has passed for one machine that did not for the others.</summary>
    public TimeSpan Leapt { get; set; }

    /// <summary>The keys that went because their time had passed, and the revisions of that.</summary>
    public IReadOnlyList<(Key Key, Revision Revision)> Expired => _expired;

    public long Revision(ShardId shard) => _revisions.TryGetValue(shard, out var times) ? times.Count : 0;

    /// <summary>When a replica first applied the write that made it.</summary>
    public TimeSpan MadeAt(ShardId shard, long revision) => _revisions[shard][(int)revision - 1];

    /// <summary>As the shard's <paramref name="revision"/> left it.</summary>
    /// <returns>Null: absent.</returns>
    public string? Value(Key key, long revision) => At(key, revision).Value;

    /// <summary>What a shard's revisions behind one and up to another have made of their keys; null: gone.</summary>
    public IEnumerable<(long Revision, Key Key, string? Value)> Changes(ShardId shard, long behind, long upTo) =>
        _changes.GetValueOrDefault(shard, []).Select((change, place) => (Revision: place + 1L, change.Key, change.Value)).Skip((int)behind).TakeWhile(change => change.Revision <= upTo).Where(change => !change.Key.Memory.IsEmpty);

    /// <summary>Whether the key, as that revision left it, expires some time.</summary>
    public bool Expires(Key key, long revision) => At(key, revision).Over is not null;

    /// <summary>Whether the time of the key, as that revision left it, can have passed in truth.</summary>
    public bool MayBeOver(Key key, long revision, TimeSpan now) => At(key, revision).Over <= now + Leapt;

    /// <summary>The key's revision before the write that made <paramref name="revision"/>; 0 when that was the first.</summary>
    public long RevisionBefore(Key key, long revision) => At(key, revision - 1).Revision;

    /// <summary>Does a write, or an operation of a batch, that was not done before, and says how it is to be answered.</summary>
    /// <param name="asked">The earliest time at which its shard can have taken it; null: now.</param>
    /// <param name="told">How it was answered: tells whether the key's time had passed, where that can be either way.</param>
    public KvReply Write(ShardId shard, KvRequest request, TimeSpan now, TimeSpan? asked = null, KvReply? told = null)
    {
        if (request is Batch batch)
        {
            var each = (told as BatchDone)?.Replies;
            return new BatchDone([.. batch.Operations.Select((operation, place) => Write(shard, operation, now, asked, each?[place]))]);
        }

        var (reply, _) = Judge(shard, request, asked ?? now);
        if (reply is Found shown && told is Found found && shown.Revision == found.Revision && Text(shown.Value) == Text(found.Value))
        {
            return told;
        }

        if (told is not null && told != reply && MayBeOver(request.Key, long.MaxValue, now))
        {
            End(shard, request.Key, now);
        }

        (reply, var next) = Judge(shard, request, asked ?? now);
        if (next is not null)
        {
            Make(shard, request.Key, next, now);
        }

        return reply;
    }

    /// <summary>Revisions up to this one were taken by locks, which changes no key.</summary>
    public void SkipTo(ShardId shard, long revision, TimeSpan now)
    {
        while (Revision(shard) < revision)
        {
            Made(shard, now, default, null);
        }
    }

    /// <summary>The key's time has passed, and the log says so.</summary>
    public void End(ShardId shard, Key key, TimeSpan now)
    {
        var next = new Version(Revision(shard) + 1, null, null);
        _expired.Add((key, new Revision(next.Revision)));
        Make(shard, key, next, now);
    }

    public static bool Holds(Condition condition, string? value, long revision) => condition switch
    {
        IfAbsent => value is null,
        IfPresent => value is not null,
        IfRevision expected => value is not null && expected.Revision.Value == revision,
        IfValue expected => value == Text(expected.Value),
        _ => throw new InvariantException("the family of conditions is closed"),
    };

    /// <summary>FNV-1a of 32 bits, in decimal digits.</summary>
    public static string Hash(string text) =>
        Encoding.UTF8.GetBytes(text).Aggregate(2166136261U, (hash, b) => (hash ^ b) * 16777619U).ToString(CultureInfo.InvariantCulture);

    /// <returns>Null: the value takes no sum, or the sum no 64 bits.</returns>
    public static long? Sum(string? value, long by) =>
        BigInteger.TryParse(value ?? "0", NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        && number >= long.MinValue && number <= long.MaxValue && number + by >= long.MinValue && number + by <= long.MaxValue
            ? (long)(number + by)
            : null;

    public static string Text(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(value.Span);

    private static ReadOnlyMemory<byte>? Bytes(string value) =>
        Encoding.UTF8.GetBytes(value) is var bytes && bytes.Length > PresentValue.BytesMax ? null : bytes;

    private Version At(Key key, long revision) => _keys.GetValueOrDefault(key)?.FindLast(version => version.Revision <= revision) ?? Absent;

    /// <returns>And what the key becomes; null: it stays as it is.</returns>
    private (KvReply Reply, Version? Next) Judge(ShardId shard, KvRequest request, TimeSpan asked)
    {
        var (revision, value, over) = At(request.Key, long.MaxValue);
        var next = Revision(shard) + 1;
        return request switch
        {
            Get or Delete or Expire when value is null => (new NotFound(), null),
            Get => (new Found(Encoding.UTF8.GetBytes(value!), new Revision(revision)), null),
            CompareAndSet set when !Holds(set.Condition, value, revision) =>
                (new ConditionFailed(value is null ? null : new PresentValue(new Revision(revision), Bytes(value))), null),
            PutHash put => (new Replaced(new Revision(next), Encoding.UTF8.GetBytes(value ?? "")), new Version(next, Hash(value + Text(put.Value)), over)),
            Increment increment when Sum(value, increment.By) is { } sum =>
                (new Counted(new Revision(next), sum), new Version(next, sum.ToString(CultureInfo.InvariantCulture), over)),
            Increment => (Rejections.Of(
                long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) ? RejectReason.NumberRange : RejectReason.NotANumber,
                Encoding.UTF8.GetBytes(value!).AsSpan(0, Math.Min(32, value!.Length)),
                value!.Length > 32), null),
            Put put => Done(Text(put.Value), Over(put.ExpiresAfter)),
            Append append => Done(value + Text(append.Value), over),
            CompareAndSet set => Done(Text(set.Value), Over(set.ExpiresAfter)),
            Delete => Done(null, null),
            Expire expire => Done(value, Over(expire.After)),
            _ => throw new InvariantException("the family of writes is closed"),
        };

        (KvReply, Version?) Done(string? value, TimeSpan? over) => (new Done(new Revision(next)), new Version(next, value, over));

        TimeSpan? Over(TimeSpan? after) => after is { } time ? asked + (time * (1000.0 / fastestPerMille)) - TimeSpan.FromMilliseconds(2) : null;
    }

    private void Made(ShardId shard, TimeSpan now, Key key, string? value)
    {
        if (!_revisions.TryGetValue(shard, out var times))
        {
            _revisions.Add(shard, times = []);
            _changes.Add(shard, []);
        }

        times.Add(now);
        _changes[shard].Add((key, value));
    }

    private void Make(ShardId shard, Key key, Version next, TimeSpan now)
    {
        Made(shard, now, key, next.Value);
        if (!_keys.TryGetValue(key, out var versions))
        {
            _keys.Add(key, versions = []);
        }

        versions.Add(next);
    }

    /// <param name="Value">Null: absent.</param>
    /// <param name="Over">Before this time, in truth, it has not expired; null: it never does.</param>
    private sealed record Version(long Revision, string? Value, TimeSpan? Over);
}
