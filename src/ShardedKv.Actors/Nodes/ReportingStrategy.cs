using Akka.Actor;

namespace ShardedKv.Actors.Nodes;

/// <summary>Stops a child that has thrown, and tells its parent what was thrown: Terminated does not say that.
/// </summary>
/// <param name="failed">Runs in the parent's turn, before the child is stopped.</param>
internal sealed class ReportingStrategy(Action<IActorRef, Exception> failed) : OneForOneStrategy(_ => Directive.Stop)
{
    protected override Directive Handle(IActorRef child, Exception exception)
    {
        failed(child, exception);
        return Directive.Stop;
    }
}
