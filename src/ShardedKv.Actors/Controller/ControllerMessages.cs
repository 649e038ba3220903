using Akka.Actor;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Controller;

/// <summary>
/// Asks the <see cref="ShardedKvExtension.Controller"/> for a <see cref="Configuration"/>. The reply is a
/// <see cref="Akka.Actor.Status.Failure"/> if the cluster does not have it, or cannot confirm that in time.
/// </summary>
/// <param name="Number">The configuration's number. Null asks for the newest, which is never out of date.</param>
public sealed record QueryConfiguration(long? Number = null);

/// <summary>
/// Has the <see cref="ShardedKvExtension.Controller"/> send an actor the current <see cref="Configuration"/>, and then
/// each new one in order, until the actor stops or unsubscribes.
/// </summary>
/// <param name="Subscriber">An actor in the same actor system.</param>
public sealed record SubscribeToConfigurations(IActorRef Subscriber);

/// <summary>Ends a <see cref="SubscribeToConfigurations"/>.</summary>
/// <param name="Subscriber">The actor that has subscribed.</param>
public sealed record UnsubscribeFromConfigurations(IActorRef Subscriber);
