using Akka.Coordination;
using Akka.Event;

namespace ShardedKv.Cluster.Leases;

/// <summary>Tells a lease's holder of its loss.</summary>
internal static class LossReport
{
    /// <summary>A callback that throws must not keep other holders from hearing of their losses.</summary>
    public static void Send(Action<Exception>? lost, string reason, ILoggingAdapter log)
    {
        try
        {
            lost?.Invoke(new LeaseException(reason));
        }
#pragma warning disable CA1031 // The callback is the application's code.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            log.Error(failure, "The callback for a lost lease has failed. {0}", reason);
        }
    }
}
