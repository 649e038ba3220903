using Akka.Actor;
using Akka.Event;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Actors.Controller;

/// <summary>The cluster's controller: the singleton that carries out joins, leaves and moves, and publishes each result
/// as the next numbered configuration in the meta group. It also replaces replicas and spreads leaders.</summary>
/// <remarks>It is a child of the node that leads the meta group, and lives for one term. That node tells it what it
/// sees, and carries out its answers. Applications reach it through a <see cref="ControllerProxy"/>.</remarks>
internal sealed class ControllerActor(ControllerCore core) : UntypedActor
{
    protected override void OnReceive(object message)
    {
        if (core.Handle(((ToController)message).Input) is { } output)
        {
            Context.Parent.Tell(new FromController(Self, output));
        }
    }
}

/// <summary>Carries an input to the <see cref="ControllerActor"/>.</summary>
internal sealed record ToController(ControllerInput Input) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>Carries an answer of the <see cref="ControllerActor"/> to its node.</summary>
internal sealed record FromController(IActorRef Controller, ControllerOutput Output)
    : INoSerializationVerificationNeeded, IDeadLetterSuppression;
