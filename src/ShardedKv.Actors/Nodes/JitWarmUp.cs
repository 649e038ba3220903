using System.Runtime.ExceptionServices;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Warms up the JIT compiler by running once through the code that this node needs when it takes over as a leader. See
/// <see cref="LeaderWarmUp"/>.
/// </summary>
/// <remarks>
/// The warm-up runs while the node starts, so that it is finished before a rolling restart stops the next node.
/// </remarks>
internal sealed class JitWarmUp(ShardedKvSettings settings, ILoggingAdapter log)
{
    private bool _hasBegun;

    /// <summary>Starts the warm-up on a background thread, once, as soon as the cluster has a configuration.</summary>
    public void StartOnce(MetaState cluster)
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
                // No thread can be started now. The node works without the warm-up, and the next state retries it.
                _hasBegun = false;
            }
        }
    }

    private void Run(MetaState cluster)
    {
        try
        {
            LeaderWarmUp.Run(new Caller(null, default), cluster, settings.Raft, ReplicaSpec.OptionsOf(settings));
            ControllerWarmUp.Run(
                settings.Node, cluster, new BootstrapRecord(cluster.Cluster, []),
                ClusterWork.PlannerSettingsOf(settings));

            // A socket captures a stack trace when its peer disconnects. The first capture is slow, because it reads
            // the debugging symbols of every assembly on the stack.
            ExceptionDispatchInfo.SetCurrentStackTrace(new IOException());
        }
        catch (Exception failure)
        {
            // The node works without the warm-up.
            log.Warning(
                "The warm-up of the leader code failed, so this node's first takeover as leader will be slower: {0}",
                failure);
        }
    }
}
