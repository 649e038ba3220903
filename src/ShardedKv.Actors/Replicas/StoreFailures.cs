using ShardedKv.Core.Failures;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Replicas;

/// <summary>Classifies a store's exceptions as reasons for its replica to stop.</summary>
internal static class StoreFailures
{
    public static StopCause EndOf(Exception cause) => cause switch
    {
        StoreException { Failure: StoreFailure.Corrupt } => StopCause.StoreDamaged,
        StoreException { Failure: StoreFailure.UnknownFormat } or CoreFormatException => StopCause.StoreUnknown,
        _ when ResourceShortage.IsCauseOf(cause) => StopCause.ResourceShortage,
        StoreException
        {
            Failure: StoreFailure.DiskFull or StoreFailure.InputOutput or StoreFailure.Inaccessible
            or StoreFailure.InUse
        } => StopCause.StoreRefused,
        _ => StopCause.Broken,
    };

    /// <summary>Describes the stop of a replica whose actor, or one of its children, has thrown an exception.</summary>
    public static ReplicaStopped Thrown(GroupId group, ReplicaId replica, Exception thrown)
    {
        var cause = thrown is Akka.Actor.ActorInitializationException { InnerException: { } inner } ? inner : thrown;
        var end = EndOf(cause);
        return new ReplicaStopped(group, replica, end, ResourceShortage.Describe(cause))
        {
            IsUnexpected = end == StopCause.Broken && cause.GetBaseException() is not InvariantException,
        };
    }
}
