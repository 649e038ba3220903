using Akka.Actor;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>Where a link hands over the linearizable gets that need not pass through their replica's actor.</summary>
/// <remarks>The region implements it. It exists so that the links do not depend on the layers above them.</remarks>
internal interface ISharedReads
{
    /// <summary>Call <see cref="Flush"/> after the last request of a batch.</summary>
    /// <param name="origin">Gets the reply.</param>
    /// <param name="replica">Gets the request if it is not confirmed in time.</param>
    /// <returns>False if the request has to go to the replica.</returns>
    bool TryTake(GroupId group, in ReplicaRequest request, IActorRef origin, IActorRef replica);

    /// <summary>Answers the reads that need no round, and sends one for the others if it is time.</summary>
    void Flush();

    /// <param name="link">The link that has brought them.</param>
    void Receive(TermChecks received, IActorRef link);
}
