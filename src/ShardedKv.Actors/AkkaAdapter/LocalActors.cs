using Akka.Actor;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>What only Akka.NET's implementation types tell about an actor of this process.</summary>
internal static class LocalActors
{
    /// <summary>Whether this is an actor of this process, with a mailbox of its own.</summary>
    public static bool HasMailbox(IActorRef actor) => actor is ActorRefWithCell;

    /// <param name="actor">It must have a mailbox.</param>
    public static int MessagesWaitingFor(IActorRef actor) => ((ActorRefWithCell)actor).Underlying.NumberOfMessages;

    public static bool HasMessages(IActorContext context) => ((ActorCell)context).HasMessages;

    /// <summary>Whether this is the temporary sender of an Ask.</summary>
    public static bool IsAsk(IActorRef sender) => sender is TracedSender
        || (sender.GetType() is { IsGenericType: true } type
            && type.GetGenericTypeDefinition() == typeof(FutureActorRef<>));
}
