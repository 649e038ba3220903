using Akka.Event;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Status;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Nodes;

/// <summary>Logs how far long work is: the snapshots that this node fetches, and the pending operations while it leads
/// the meta group. A line that would repeat the last one is left out. Only the node actor calls it.</summary>
internal sealed class ProgressLog(RunningFetches fetches, ILoggingAdapter log)
{
    /// <summary>The time before the first line about some work, and between two lines.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Topic _fetches = new(log);
    private readonly Topic _operations = new(log);

    /// <param name="askStatus">Collects the cluster's status, and passes it to its argument.</param>
    public void Tick(NodeParts node, MonotonicTime now, Action<Action<ClusterStatus>> askStatus)
    {
        var running = fetches.Report().Running;
        if (_fetches.IsDue(running is not null, now) && running is { Rows: [_, ..] rows })
        {
            var groups = string.Join(", ", rows.Select(row => $"g{row.Group}"));
            var (bytes, total) = (rows.Sum(row => row.Bytes), rows.Sum(row => row.TotalBytes));
            _fetches.Write([$"Fetching the data of {groups}: {Amount.Progress(bytes, total, running.PerSecond)}"]);
        }

        var leads = node.Replicas.Replicas.Find(MetaState.MetaGroup) is { Leads: true };
        if (_operations.IsDue(leads && node.Meta?.Operations.Any(operation => operation.IsPending) == true, now))
        {
            askStatus(status => _operations.Write(
                [.. (status.Operations ?? []).Select(
                    pending => $"The operation '{pending.Description}' is waiting for {pending.WaitingFor}")]));
        }
    }

    private sealed class Topic(ILoggingAdapter log)
    {
        private MonotonicTime? _since;
        private string[] _last = [];

        public bool IsDue(bool isRunning, MonotonicTime now)
        {
            var isDue = isRunning && now.Milliseconds - _since?.Milliseconds >= Interval.TotalMilliseconds;
            _since = !isRunning ? null : isDue ? now : _since ?? now;
            _last = isRunning ? _last : [];
            return isDue;
        }

        public void Write(string[] lines)
        {
            foreach (var line in lines.Except(_last))
            {
                log.Info("{0}", line);
            }

            _last = lines;
        }
    }
}
