using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>How the shards are asked for watchers that have fallen behind.</summary>
public sealed class MissedChangesTests
{
    private const int AskedMax = MissedChanges<int>.InFlightMax;

    private readonly List<Action<KvReply, MonotonicTime>> _asked = [];
    private readonly HashSet<int> _gone = [];
    private readonly List<int> _told = [];
    private readonly MissedChanges<int> _missed;

    public MissedChangesTests() => _missed = new(
        (_, take, _) => _asked.Add(take), watcher => !_gone.Contains(watcher), (watcher, _, _) => _told.Add(watcher));

    [Fact]
    public void Watchers_with_the_same_question_share_its_reply()
    {
        for (var watcher = 0; watcher < 100; watcher++)
        {
            _missed.Add(watcher, Question("same"), default);
        }

        Assert.Single(_asked)(new Compacted(), default);

        Assert.Equal(Enumerable.Range(0, 100), _told);
    }

    [Fact]
    public void Few_questions_are_out_at_once_and_those_of_watchers_that_have_gone_are_dropped()
    {
        AddDifferent(100);
        Assert.Equal(AskedMax, _asked.Count);

        _gone.UnionWith(Enumerable.Range(0, 99));
        _asked[0](new Compacted(), default);
        _asked[^1](new Compacted(), default);

        Assert.Equal(AskedMax + 1, _asked.Count);
        Assert.Equal([99], _told);
    }

    [Fact]
    public void Questions_to_a_silent_shard_hold_up_the_others_for_a_second()
    {
        AddDifferent(AskedMax + 1);

        _missed.Tick(new MonotonicTime(999));
        Assert.Equal(AskedMax, _asked.Count);
        _missed.Tick(new MonotonicTime(1_000));
        Assert.Equal(AskedMax + 1, _asked.Count);
    }

    private static PollChanges Question(string prefix) => new(
        KeyRange.Prefix(prefix),
        new RoutingRange(0, RoutingRange.EndMax),
        SessionToken.Empty.With(new ShardMark(new ShardId(1), new Revision(7))));

    private void AddDifferent(int watchers)
    {
        for (var watcher = 0; watcher < watchers; watcher++)
        {
            _missed.Add(watcher, Question($"{watcher}"), default);
        }
    }
}
