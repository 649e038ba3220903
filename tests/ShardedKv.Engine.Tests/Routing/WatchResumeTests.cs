using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Tests.HandOff;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A watcher that was up to date can resume after a restart, whatever happened to other keys.</summary>
public sealed class WatchResumeTests
{
    private const int ValueBytes = 60_000;

    /// <summary>So many values replace all that a shard keeps.</summary>
    private const int Flood = (int)(2 * ChangeRows.HalfBytesMax / ValueBytes) + 10;

    private static readonly Key Quiet = Key.FromText("quiet");
    private static readonly Key Busy = Key.FromText("busy");
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly WatchBench _bench = new(shards: 1) { IsEmbedded = true };

    [Theory]
    [InlineData("waits"), InlineData("cancels"), InlineData("is closed")]
    public void The_watcher_of_a_quiet_key_in_a_busy_shard_gets_a_token_that_is_still_good(string how)
    {
        var watch = Wait();
        for (var i = 0; i < Flood; i++)
        {
            _bench.Write(new Put(Busy, new byte[ValueBytes]));
        }

        Action end = how switch
        {
            "waits" => () => _bench.Pass(TimeSpan.FromSeconds(1)),
            "cancels" => () => _bench.Cancel(watch),
            _ => _bench.Close,
        };
        end();

        AssertResumes(Assert.IsType<Watched>(_bench.AnswerTo("client")).Next);
    }

    [Fact]
    public void The_parts_of_large_values_push_no_changes_out()
    {
        var watch = Wait();

        for (var i = 0; i < Flood; i++)
        {
            var part = Key.Of((byte[])[.. ReservedKeys.Prefix, (byte)i]);
            Assert.IsType<Done>(_bench.Write(new Put(part, new byte[ValueBytes])));
        }

        AssertResumes(watch.From);
    }

    [Fact]
    public void Below_its_feature_level_a_shard_keeps_the_parts_of_large_values_as_before()
    {
        var from = _bench.Begin(KeyRange.Only(Quiet));

        for (var i = 0; i < Flood; i++)
        {
            _bench.Write(new Put(Key.Of((byte[])[.. ReservedKeys.Prefix, (byte)i]), new byte[ValueBytes]));
        }

        Assert.IsType<Compacted>(_bench.Do(new Watch(KeyRange.Only(Quiet)) { From = from }));
    }

    [Fact]
    public void A_shard_that_moves_goes_on_leaving_the_parts_of_large_values_out()
    {
        var source = new MovingGroup(1).At(MovingGroup.Configuration(1, 1, 1));
        var range = MovingGroup.Configuration(1, 1, 1).Shards[0].Range;
        source.Apply(new KeepChanges(range) { OmitsParts = true }.Encode());
        var since = source.Applied;
        source.At(MovingGroup.Configuration(2, 2, 1));
        var pull = new PullChanges(OneShardMoves.Shard, OneShardMoves.Two, since, default, default);
        var manifest = Assert.IsType<PulledChanges>(source.Answer(pull)).Manifest!;
        var (_, target) = OneShardMoves.Moving();

        target.Apply(new Install(OneShardMoves.Shard, OneShardMoves.Two, manifest));

        var (_, record) = ShardGenerations.Records(target.Store.Snapshot()).Single();
        Assert.True(record is { State: ShardState.Serving, Changes.OmitsParts: true });
    }

    [Fact]
    public void A_watch_that_begins_just_before_the_last_one_is_a_day_old_has_a_day_of_its_own()
    {
        _bench.Begin(KeyRange.All);
        _bench.Group.Now = _bench.Group.Now.After((long)KeepChanges.For.TotalMilliseconds - 1_000);
        var from = _bench.Begin(KeyRange.All);

        _bench.Group.Now = _bench.Group.Now.After(60_000);
        var put = new Put(Quiet, default);
        Assert.IsType<Done>(_bench.Group.Apply(Groups.GroupUnderTest.Of(1, put, 0, _bench.Group.Now)));

        Assert.Single(Assert.IsType<Watched>(_bench.Do(new Watch(KeyRange.All) { From = from })).Changes);
    }

    private Watch Wait()
    {
        var watch = new Watch(KeyRange.Only(Quiet)) { From = _bench.Begin(KeyRange.Only(Quiet)) };
        _bench.Ask("client", watch, Hour);
        return watch;
    }

    private void AssertResumes(SessionToken? from)
    {
        _bench.Restart();
        _bench.Write(new Put(Quiet, default));

        Assert.Single(_bench.Read(KeyRange.Only(Quiet), ref from));
    }
}
