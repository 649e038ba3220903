using System.Runtime.ExceptionServices;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Nodes;

/// <summary>Has this process go once through what it will have to do when another node stops and its groups come here, so that .NET has compiled it by then. See
/// <see cref="LeaderRehearsal"/>.</summary>
/// <remarks>While the node starts, so that it is over when the next one of a rolling restart stops.</remarks>
internal sealed class Rehearsal(ShardedKvSettings settings, ILoggingAdapter log)
{
    private bool _hasBegun;

    /// <summary>Begins it, beside all else, when the cluster has a configuration; once.</summary>
    public void Look(MetaState cluster)
    {
        if (!_hasBegun && !cluster.Configurations.IsEmpty)
        {
            _hasBegun = true;
            try
            {
                new Thread(() => Run(cluster)) { IsBackground = true, Name = "sharded-kv.rehearsal" }.Start();
            }
            catch (OutOfMemoryException)
            {
                // No thread can be started now. The node does not need the rehearsal to work.
                _hasBegun = false;
            }
        }
    }

    private void Run(MetaState cluster)
    {
        try
        {
            LeaderRehearsal.Run(new Caller(null, default), cluster, settings.Raft, ReplicaSpec.OptionsOf(settings));
            ControllerRehearsal.Run(settings.Node, cluster, new BootstrapRecord(cluster.Cluster, []), ClusterWork.DirectorSettingsOf(settings));

            // What a socket does first of all when its other end has gone: it reads the debugging symbols of every program file on the stack.
            ExceptionDispatchInfo.SetCurrentStackTrace(new IOException());
        }
        catch (Exception failure)
        {
            // The node does not need it to work.
            log.Warning(
                "The warm-up of the leader code failed, so this node's first takeover as leader will be slower: {0}",
                failure);
        }
    }
}
