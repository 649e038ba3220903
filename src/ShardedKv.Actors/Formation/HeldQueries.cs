using Akka.Actor;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Time;
using ShardedKv.Engine.Controller;

namespace ShardedKv.Actors.Formation;

/// <summary>Holds operators' queries for a node that has not found its cluster yet. Each goes to the node when that
/// starts, or is answered with what the node waits for when its time is over.</summary>
internal sealed class HeldQueries(NodeClock clock)
{
    private const int HeldMax = NodeGate.CallsMax;

    private readonly List<(object Query, IActorRef Asker, long Until)> _held = [];

    /// <param name="query">An <see cref="OperationQuery"/> or a <see cref="ConfirmedMetaQuery"/>.</param>
    /// <param name="reason">The answer if too many are held already.</param>
    public void Hold(object query, TimeSpan wait, IActorRef asker, string reason)
    {
        if (_held.Count < HeldMax)
        {
            _held.Add((query, asker, clock.Now.Milliseconds + (long)wait.TotalMilliseconds));
        }
        else
        {
            Answer(query, asker, reason);
        }
    }

    public void AnswerOverdue(string reason)
    {
        var now = clock.Now.Milliseconds;
        foreach (var (query, asker, _) in _held.Where(held => held.Until <= now))
        {
            Answer(query, asker, reason);
        }

        _held.RemoveAll(held => held.Until <= now);
    }

    public void PassTo(IActorRef node)
    {
        foreach (var (query, asker, until) in _held)
        {
            var left = TimeSpan.FromMilliseconds(Math.Max(0, until - clock.Now.Milliseconds));
            node.Tell(
                query is OperationQuery operation ? operation with { Wait = left } : new ConfirmedMetaQuery(left),
                asker);
        }

        _held.Clear();
    }

    private static void Answer(object query, IActorRef asker, string reason) => asker.Tell(
        query is OperationQuery ? new OperationAnswer.Unknown(reason) : new MetaConfirmation.NotConfirmed(reason));
}
