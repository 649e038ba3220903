using Akka.Actor;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Stops a child that has thrown, and reports the exception to its parent, because <c>Terminated</c> does not include
/// it.
/// </summary>
/// <param name="failed">Runs within the parent actor, before the child is stopped.</param>
internal sealed class ReportingStrategy(Action<IActorRef, Exception> failed) : OneForOneStrategy(_ => Directive.Stop)
{
    protected override Directive Handle(IActorRef child, Exception exception)
    {
        failed(child, exception);
        return Directive.Stop;
    }
}
