using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Actors.Backups;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Status;

/// <summary>The measurements of copies, and the forecast of a hand-over that rests on them.</summary>
public sealed class TransferTests
{
    private static readonly NodeName N1 = new("n1"), N2 = new("n2"), N3 = new("n3");
    private static readonly HandOverReport OneGibibyte = new(1 << 30, 25);

    [Fact]
    public void A_nodes_rate_includes_transfers_that_have_ended_but_not_the_idle_time_before_them()
    {
        var transfers = new Transfers();

        transfers.Record(new TransferRow(1, 7, 0), 60_000);
        transfers.Record(new TransferRow(1, 7, 300), 61_000);
        transfers.Remove(_ => true);
        transfers.Record(new TransferRow(2, 8, 0), 61_000);
        transfers.Record(new TransferRow(2, 8, 100), 62_000);

        var report = transfers.Report(62_000)!;
        Assert.Equal(200, report.PerSecond);
        Assert.Equal([new TransferRow(2, 8, 100, 0, 100)], report.Rows);
    }

    [Fact]
    public void What_a_copy_has_at_the_first_look_does_not_inflate_its_rate()
    {
        var transfers = new Transfers();

        transfers.Record(new TransferRow(1, 7, 100), 60_000);
        transfers.Record(new TransferRow(1, 7, 200), 61_000);

        Assert.Equal(100, transfers.Report(61_000)!.PerSecond);
    }

    [Fact]
    public void A_count_that_starts_again_is_measured_anew()
    {
        var transfers = new Transfers();
        transfers.Record(new TransferRow(1, 7, 0), 0);
        transfers.Record(new TransferRow(1, 7, 5_000), 1_000);

        transfers.Record(new TransferRow(1, 7, 0), 2_000);
        var first = transfers.Report(2_000)!.Find(1, 7)!;
        transfers.Record(new TransferRow(1, 7, 40), 4_000);

        Assert.Null(first.PerSecond);
        Assert.Equal(20, transfers.Report(4_000)!.Find(1, 7)!.PerSecond);
    }

    [Fact]
    public void Fetches_at_the_same_time_add_up_and_the_time_between_fetches_does_not_count()
    {
        var speed = new FetchSpeed();

        speed.Began(0);
        speed.Began(500);
        speed.Took(100, 1_000);
        speed.Took(100, 1_000);
        speed.Ended(isComplete: false, 1_000);
        var beforeAnyIsComplete = speed.PerSecond;
        speed.Ended(isComplete: true, 1_000);
        var together = speed.PerSecond;
        speed.Began(90_000);
        speed.Took(400, 91_000);
        speed.Ended(isComplete: true, 91_000);

        Assert.Equal([null, 200, 300], new[] { beforeAnyIsComplete, together, speed.PerSecond });
    }

    [Fact]
    public void The_size_to_hand_over_falls_only_after_it_has_been_much_smaller_for_ten_minutes()
    {
        var size = new HandOverSize();
        (long Bytes, long Minute)[] seen = [(100, 0), (50, 1), (85, 9), (85, 18), (50, 27), (50, 28), (60, 29)];

        var reported = Array.ConvertAll(seen, one =>
        {
            size.Record(one.Bytes, one.Minute * 60_000);
            return size.Bytes;
        });

        Assert.Equal([100, 100, 100, 100, 100, 50, 60], reported);
    }

    [Fact]
    public void A_forecast_prefers_the_nodes_own_rate_to_that_of_others_and_that_to_the_assumed_one()
    {
        var (forecast, meta) = (new HandOverForecast(), Meta(N1, N2, N3));

        var assumed = forecast.Warning(meta, N1, OneGibibyte);
        forecast.Update(meta, [(N2, 32 << 20), (N3, 64 << 20)]);
        var others = forecast.Warning(meta, N1, OneGibibyte);
        forecast.Update(meta, [(N1, 16 << 20)]);

        Assert.Equal(
            "it would need about 103 s to hand over its 1 GiB at 10 MiB/s "
                + "(assumed, because no node has measured a copy yet), but stops after 25 s",
            assumed);
        Assert.Contains("32 s to hand over its 1 GiB at 32 MiB/s (measured on other", others, StringComparison.Ordinal);
        Assert.Matches(@"64 s .* 16 MiB/s \(measured on this node", forecast.Warning(meta, N1, OneGibibyte));
        Assert.Null(forecast.Warning(meta, N3, OneGibibyte));
    }

    [Fact]
    public void A_rate_counts_while_its_node_is_silent_but_not_after_it_has_left()
    {
        var (forecast, meta, without) = (new HandOverForecast(), Meta(N1, N2, N3), Meta(N1, N2));
        forecast.Update(meta, [(N3, 64 << 20)]);

        forecast.Update(meta, []);
        var whileSilent = forecast.Warning(meta, N1, OneGibibyte);
        forecast.Update(without, []);

        Assert.Null(whileSilent);
        Assert.NotNull(forecast.Warning(without, N1, OneGibibyte));
    }

    [Fact]
    public void A_single_host_and_a_lasting_one_get_no_warning()
    {
        Assert.Null(new HandOverForecast().Warning(Meta(N1), N1, OneGibibyte));
        Assert.Null(new HandOverForecast().Warning(Meta(N1, N2, N3), N1, report: null));
    }

    [Fact]
    public async Task A_restore_logs_its_progress_every_ten_seconds_and_loses_its_time_when_it_stalls()
    {
        var (clock, log) = (new Clock(), new Lines());
        var progress = new RestoreProgress(log, clock);

        await progress.ShowAsync("restoring", 3_000, "rows", add =>
        {
            while (++clock.Seconds <= 25)
            {
                add(100);
            }

            return Task.CompletedTask;
        });
        clock.Seconds += 5;

        Assert.Equal(
            [
                "A restore is running (restoring: 1000 of 3000 rows, about 20 s left)",
                "A restore is running (restoring: 2000 of 3000 rows, about 10 s left)",
            ],
            log.Written);
        Assert.Equal("restoring: 2500 of 3000 rows", progress.Text);
    }

    private static MetaState Meta(params NodeName[] nodes)
    {
        var replicas = nodes.Select((node, index) => new ReplicaPlacement(new ReplicaId(index + 1), node, default));
        var placement = new Placement(new GroupId(1), 1, [.. replicas]);
        return new(
            default, new StoreLimits(), 1, 1,
            nodes.ToImmutableSortedDictionary(node => node, node => new NodeRecord(node, default, "", "")), [],
            ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(placement.Group, placement), 1, "", 2, 9);
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }

    private sealed class Lines() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public List<string> Written { get; } = [];

        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) =>
            Written.Add($"{message}");
    }
}
