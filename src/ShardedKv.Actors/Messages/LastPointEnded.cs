using Akka.Actor;
using Akka.Event;

namespace ShardedKv.Actors.Messages;

/// <summary>Tells the node actor how an attempt at the last restore point has ended.</summary>
internal sealed record LastPointEnded(bool IsPublished) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
