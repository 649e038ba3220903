using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Judging;

namespace ShardedKv.Simulation.Tests;

/// <summary>A history for the judge, written line by line. Times are in milliseconds.</summary>
internal sealed class WrittenHistory
{
    private readonly List<Exchange> _exchanges = [];
    private readonly List<KeyChange> _changes = [];

    /// <summary>In shard 0.</summary>
    public static Key A { get; } = Key.FromText("a");

    /// <summary>In shard 0.</summary>
    public static Key B { get; } = Key.FromText("b");

    /// <summary>In shard 1.</summary>
    public static Key C { get; } = Key.FromText("c");

    public WorkloadOptions Options { get; init; } = new(0, "", ShardOf) { StalenessSlack = TimeSpan.Zero };

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    public static Found Shown(string value, long revision) => new(Bytes(value), new Revision(revision));

    public static Done DoneAt(long revision) => new(new Revision(revision));

    public static SessionToken Token(Key key, long revision) =>
        SessionToken.Empty.With(new ShardMark(ShardOf(key), new Revision(revision)));

    public static KeyChange Change(ChangeKind kind, Key key, long revision, string? value = null) => new(
        kind,
        key,
        value is null ? default(ReadOnlyMemory<byte>?) : Bytes(value),
        new ShardMark(ShardOf(key), new Revision(revision)));

    /// <summary>A request that is answered after 10 ms, unless the time of its answer is given.</summary>
    public WrittenHistory At(int sent, KvRequest request, KvReply reply, int? answered = null)
    {
        _exchanges.Add(new Exchange(1, request, Ms(sent), reply, Ms(answered ?? sent + 10)));
        return this;
    }

    /// <summary>A put that succeeds, and its change.</summary>
    public WrittenHistory Put(int sent, Key key, string value, long revision, int? expiresAfter = null)
    {
        var put = new Put(key, Bytes(value)) { ExpiresAfter = expiresAfter is { } time ? Ms(time) : null };
        return At(sent, put, DoneAt(revision)).Wrote(key, revision, value);
    }

    /// <summary>The watch that follows all keys reports a new value.</summary>
    public WrittenHistory Wrote(Key key, long revision, string value)
    {
        _changes.Add(Change(ChangeKind.Put, key, revision, value));
        return this;
    }

    public WrittenHistory Expired(Key key, long revision)
    {
        _changes.Add(Change(ChangeKind.Expired, key, revision));
        return this;
    }

    public Judgement Judged()
    {
        var next = _changes.Aggregate(SessionToken.Empty, (token, change) => token.With(change.At));
        var news = new Watched([.. _changes.OrderBy(change => change.Revision)], next);
        var watch = new Exchange(0, new Watch(KeyRange.All) { From = SessionToken.Empty }, Ms(0), news, Ms(100_000));
        return Judge.Check(Options, [A, B, C], [.. _exchanges, watch]);
    }

    private static ShardId ShardOf(Key key) => new(key == C ? 1 : 0);
}
