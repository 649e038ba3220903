using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>An embedded node says the same in its application's log as a stand-alone node.</summary>
public sealed class ClusterLogTests
{
    [Fact]
    public async Task A_node_that_is_cut_off_is_a_warning_and_one_that_is_stopped_in_order_is_not()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, groups: 1, akka: "akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }");
        var lines = Channel.CreateUnbounded<LogEvent>();
        var logged = new List<LogEvent>();
        var listener = cluster.System(0).ActorOf(Props.Create(() => new Listener(lines.Writer)));
        cluster.System(0).EventStream.Subscribe(listener, typeof(LogEvent));
        using var patience = new CancellationTokenSource(TestCluster.Patience);

        await cluster.StopAsync(1);
        Assert.IsType<Info>(await LineAsync("Node n2 has stopped."));
        cluster.CutOff(2);
        Assert.IsType<Warning>(await LineAsync("Node n3 is down or unreachable. This node reaches 1 of 3 nodes"));
        Assert.IsType<Warning>(await LineAsync("no leader that this node can reach"));
        cluster.Heal(2);
        Assert.IsType<Info>(await LineAsync("Node n3 is back."));

        // Which comes first, the missing node or the missing leader, depends on who led.
        async Task<LogEvent> LineAsync(string words)
        {
            while (!logged.Exists(Says))
            {
                logged.Add(await lines.Reader.ReadAsync(patience.Token));
            }

            return logged.First(Says);

            bool Says(LogEvent line) => $"{line.Message}".Contains(words, StringComparison.Ordinal);
        }
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(ChannelWriter<LogEvent> lines) => Receive<LogEvent>(line => lines.TryWrite(line));
    }
}
