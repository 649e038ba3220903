using Akka.Event;

namespace ShardedKv.Node.Telemetry;

/// <summary>A stand-alone node's logger: Akka's own, without the <see cref="RemotingNoise"/>.</summary>
/// <remarks>Akka creates it by its name in stand-alone.conf.</remarks>
internal sealed class NodeLogger : DefaultLogger
{
    private readonly RemotingNoise _noise = new(TimeProvider.System);

    protected override void Print(LogEvent logEvent)
    {
        if (_noise.Keeps(logEvent))
        {
            base.Print(logEvent);
        }
    }
}
