using Akka.Actor;
using Akka.Event;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Messages;

/// <summary>To a node: discovery or Akka.Cluster has shown it a history.</summary>
internal sealed record HistoryFound(Meeting Meeting) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
