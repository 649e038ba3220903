using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ShardedKv.Node.Telemetry;

/// <summary>Gives what the actor system logs to loggers as well.</summary>
internal sealed class LogExport(ILoggerFactory loggers) : UntypedActor
{
    private readonly RemotingNoise _noise = new(TimeProvider.System);

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(LogEvent));

    protected override void OnReceive(object message)
    {
        if (message is LogEvent entry && _noise.Keeps(entry))
        {
            var (logger, level) = (loggers.CreateLogger(entry.LogClass.FullName ?? entry.LogSource), LevelOf(entry));
            if (logger.IsEnabled(level))
            {
                logger.Log(level, entry.Cause, "{Text}", entry.Message);
            }
        }
    }

    private static LogLevel LevelOf(LogEvent entry) => entry.LogLevel() switch
    {
        Akka.Event.LogLevel.ErrorLevel => LogLevel.Error,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        _ => LogLevel.Debug,
    };
}
