using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Health;

namespace ShardedKv.Cli.Operations;

/// <summary>Waits until what a change moves is where it belongs, and shows how much is.</summary>
/// <param name="description">The change's <see cref="OperationRow.Description"/>. Its id would be exact, but a node
/// tells that only at the end of an attempt.</param>
internal sealed class SettleWatch(
    StatusReader statuses, ProgressView view, TimeProvider time, string? description = null)
{
    /// <summary>The pause between two looks, each of which asks every node for its status.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Shards are copied before the configuration is made, so little is usually left afterwards. The pauses
    /// then begin with this one, and grow with the time that has passed.</summary>
    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(50);

    /// <param name="change">Gives the number of the configuration; much is on its way before it is there: shards are copied ahead.</param>
    /// <exception cref="ChangeFailedException"><paramref name="patience"/>, which begins with the number, is over; says what is missing.</exception>
    public Task RunAsync(Task<long> change, IAwaited awaited, TimeSpan patience, CancellationToken cancellation) =>
        view.RunAsync(awaited.What, 0, awaited.Unit, async meter =>
        {
            long? made = null;
            var since = 0L;
            var shown = 0;
            while (true)
            {
                if (made is null && change.IsCompleted)
                {
                    (made, since) = (await change.ConfigureAwait(false), time.GetTimestamp());
                }

                var status = await statuses.ReadAsync(cancellation).ConfigureAwait(false);
                if (statuses.IsAccessDenied)
                {
                    throw new ChangeFailedException(
                        ExitCode.Failed,
                        $"configuration {await change.ConfigureAwait(false)} is in effect, "
                        + $"but --wait cannot follow the data: {statuses.Failure}");
                }

                if (status is not null)
                {
                    var (done, total) = awaited.Look(status);
                    meter.Remark(RemarkOn(status, awaited, made));
                    meter.Total(total);
                    meter.Add(done - shown);
                    shown = done;
                }

                if (made is { } number)
                {
                    var missing = status is null ? "no node reports its status" : awaited.Missing(status, number);
                    if (missing is null)
                    {
                        return;
                    }

                    if (time.GetElapsedTime(since) >= patience)
                    {
                        var advice = status is null
                            ? ""
                            : string.Concat(Outage.Of(status).Select(finding => $". {finding}"));
                        throw new ChangeFailedException(
                            ExitCode.Failed,
                            string.Create(
                                CultureInfo.InvariantCulture,
                                $"configuration {number} is in effect, but after {patience.TotalSeconds} s {missing}")
                            + advice);
                    }
                }

                var pause = Task.Delay(made is null ? Interval : PauseAfter(since), time, cancellation);
                await (made is null ? Task.WhenAny(pause, change) : pause).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
            }
        });

    private TimeSpan PauseAfter(long madeAt) =>
        TimeSpan.FromTicks(Math.Clamp(time.GetElapsedTime(madeAt).Ticks / 4, IntervalMin.Ticks, Interval.Ticks));

    /// <param name="made">The number of the change's configuration, or null while the change is pending.</param>
    private string? RemarkOn(ClusterStatus status, IAwaited awaited, long? made)
    {
        if (made is { } number)
        {
            return awaited.Missing(status, number);
        }

        var pending = status.Operations?.FirstOrDefault(operation => operation.Description == description);
        if (pending is not null)
        {
            return $"waiting for {MessageText.Cell(pending.WaitingFor)}";
        }

        // A node that the cluster has refused, or that is cut off, never lists the change.
        var fault = status.Nodes.FirstOrDefault(node => node.Self)?.Fault;
        return "waiting for the cluster to confirm the change"
            + (fault is null ? "" : $"; {Outage.Reporter(status)}: {MessageText.Cell(fault)}");
    }
}
