using ShardedKv.Core.Failures;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Life;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Replicas;

/// <summary>Classifies a store's exceptions as reasons for its replica to stop.</summary>
internal static class StoreFailures
{
    public static LifeEnd EndOf(Exception cause) => cause switch
    {
        StoreException { Failure: StoreFailure.Corrupt } => LifeEnd.StoreDamaged,
        StoreException { Failure: StoreFailure.UnknownFormat } or CoreFormatException => LifeEnd.StoreUnknown,
        _ when ResourceShortage.IsCauseOf(cause) => LifeEnd.ResourceShortage,
        StoreException
        {
            Failure: StoreFailure.DiskFull or StoreFailure.InputOutput or StoreFailure.Inaccessible
            or StoreFailure.InUse
        } => LifeEnd.StoreRefused,
        _ => LifeEnd.Broken,
    };

    /// <summary>Describes the stop of a replica whose actor, or one of its children, has thrown an exception.</summary>
    public static ReplicaStopped Thrown(GroupId group, ReplicaId replica, Exception thrown)
    {
        var cause = thrown is Akka.Actor.ActorInitializationException { InnerException: { } inner } ? inner : thrown;
        var end = EndOf(cause);
        return new ReplicaStopped(group, replica, end, ResourceShortage.Describe(cause))
        {
            IsUnexpected = end == LifeEnd.Broken && cause.GetBaseException() is not InvariantException,
        };
    }
}
