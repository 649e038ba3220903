using Akka.Actor;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Records why a node has stopped. The node actor sets the reason before it stops, and other threads read it
/// afterwards.
/// </summary>
/// <param name="shutdown">The shutdown of the node's actor system, which knows why that system stops.</param>
internal sealed class NodeEnd(CoordinatedShutdown? shutdown = null)
{
    private string? _reason;

    public string Reason => Volatile.Read(ref _reason)
        ?? "the node stopped with its actor system, or never started; see the log for the reason";

    public void Stopped()
    {
        var cause = shutdown?.ShutdownReason is { } reason ? $" because {InWords(reason)}" : "";
        Interlocked.CompareExchange(ref _reason, $"the node was stopped{cause}", null);
    }

    private static string InWords(CoordinatedShutdown.Reason reason) => reason switch
    {
        CoordinatedShutdown.ActorSystemTerminateReason => "its actor system was terminated",
        CoordinatedShutdown.ClrExitReason => "its process is exiting",
        CoordinatedShutdown.ClusterDowningReason => "Akka.Cluster downed it",
        CoordinatedShutdown.ClusterLeavingReason => "it left Akka.Cluster",
        CoordinatedShutdown.ClusterJoinUnsuccessfulReason => "it could not join Akka.Cluster",
        _ => $"its actor system was shut down with the reason {reason}",
    };

    public void Failed(Exception failure) =>
        Volatile.Write(
            ref _reason,
            $"the node has failed and cannot serve requests until its process is restarted: {failure.Message}");
}
