using Akka.Configuration;
using Akka.Event;
using ShardedKv.Actors.Scheduling;

namespace ShardedKv.Node.Scheduling;

/// <summary>A stand-alone node's scheduler. Users may have copied its name from stand-alone.conf.</summary>
internal sealed class NodeScheduler(Config config, ILoggingAdapter log) : DeadlineScheduler(config, log);
