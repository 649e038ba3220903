using Akka.Actor;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>Lets a link hand over the linearizable gets that need not pass through their replica's actor.</summary>
/// <remarks>The region implements it. It exists so that the links do not depend on the layers above them.</remarks>
internal interface ISharedReads
{
    /// <summary>Offers a read. Call <see cref="Flush"/> after the last request of a batch.</summary>
    /// <param name="origin">Gets the reply.</param>
    /// <param name="replica">Gets the request if it is not confirmed in time.</param>
    /// <returns>False if the request has to go to the replica.</returns>
    bool TryTake(GroupId group, in ReplicaRequest request, IActorRef origin, IActorRef replica);

    /// <summary>
    /// Answers the reads that need no confirmation round, and starts a round for the others if one is due.
    /// </summary>
    void Flush();

    /// <summary>Handles a peer's term checks, or its answer to this node's.</summary>
    /// <param name="link">The link on which they arrived.</param>
    void Receive(TermChecks received, IActorRef link);
}
