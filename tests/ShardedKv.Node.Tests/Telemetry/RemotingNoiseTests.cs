using Akka.Event;
using ShardedKv.Node.Telemetry;

namespace ShardedKv.Node.Tests.Telemetry;

public class RemotingNoiseTests
{
    private readonly Clock _clock = new();

    [Fact]
    public void One_warning_is_kept_for_each_address_and_cause_until_it_is_time_to_repeat_it()
    {
        var noise = new RemotingNoise(_clock);

        Assert.True(noise.Keeps(Failed("n2:9080")));
        Assert.True(noise.Keeps(Failed("n3:9080")));
        Assert.False(noise.Keeps(Failed("n2:9080")));
        Assert.False(noise.Keeps(
            WarningOf("Tried to associate with unreachable remote address [akka.tcp://kv@n2:9080].")));
        Assert.True(noise.Keeps(Failed("n2:9080", "the TLS handshake failed")));
        _clock.Now += RemotingNoise.RepeatAfter;
        Assert.True(noise.Keeps(Failed("n2:9080")));
    }

    [Fact]
    public void Other_lines_are_always_kept()
    {
        var noise = new RemotingNoise(_clock);
        var line = WarningOf("Something else about akka.tcp://kv@n2:9080");

        Assert.Equal((true, true), (noise.Keeps(line), noise.Keeps(line)));
    }

    private static Warning Failed(string address, string cause = "refused") =>
        WarningOf($"AssociationError [akka.tcp://kv@n1:9080] -> akka.tcp://kv@{address}: Error [{cause}] []");

    private static Warning WarningOf(string text) => new("remoting", typeof(RemotingNoiseTests), text);

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
