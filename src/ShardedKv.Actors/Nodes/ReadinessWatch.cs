using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Typed;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Polls the health of a node or client node until it is first ready, and passes what it waits for to the log and to
/// callers. A new kind of wait therefore only has to appear in the health answer. The class is thread-safe.
/// </summary>
/// <param name="node">The actor that answers <see cref="HealthQuery"/>.</param>
/// <param name="ended">Completes with the reason when that actor has ended.</param>
internal sealed class ReadinessWatch(IActorRef node, Task<string> ended, NodeGate gate) : IReportsReadiness
{
    private const string Starting = "it is still starting";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AnswerWait = TimeSpan.FromSeconds(5);

    public bool IsStarting => gate.Start.Reason is not null && FinalReason is null;

    public bool IsRestoring => gate.Start.IsRestoring && FinalReason is null;

    /// <summary>Why the node will never serve requests, or null if it still may.</summary>
    private string? FinalReason => ended.IsCompletedSuccessfully ? ended.Result : gate.DeathReason ?? gate.ClosedReason;

    /// <exception cref="AskTimeoutException">The node's actor did not answer.</exception>
    public async Task<NodeHealth> HealthAsync(HealthQuery query)
    {
        if (!ended.IsCompleted)
        {
            var answer = node.Ask<NodeHealth>(query, AnswerWait);
            if (await Task.WhenAny(answer, ended).ConfigureAwait(false) == answer)
            {
                var health = await answer.ConfigureAwait(false);
                if (health is NodeHealth.NotServing waits)
                {
                    gate.Start.Reason = waits.Reason;
                }
                else
                {
                    gate.Start.End();
                }

                return health;
            }
        }

        return new NodeHealth.NotServing(await ended.ConfigureAwait(false));
    }

    public async Task<Unready?> CheckAsync(TimeSpan wait, CancellationToken cancellation) =>
        await ObstacleAsync(HealthQuery.ForRequests, wait, cancellation).ConfigureAwait(false) is not { } found ? null
        : FinalReason is { } final ? new Unready(final, IsFinal: true)
        : new Unready(found.Reason);

    /// <summary>Call once. It ends when the node is ready, or will never be.</summary>
    public async Task RunAsync(ILoggingAdapter log)
    {
        var (began, lines) = (Stopwatch.GetTimestamp(), new WaitLog());
        gate.Start.Reason = Starting;
        while (FinalReason is null)
        {
            var serves = gate.Start.Reason is null;
            var query = serves ? HealthQuery.Instance : HealthQuery.ForRequests;
            var obstacle = await ObstacleAsync(query, AnswerWait, CancellationToken.None).ConfigureAwait(false);
            if (obstacle is null && serves)
            {
                Write(lines.IsReady(Stopwatch.GetElapsedTime(began)));
                break;
            }

            if (obstacle is { IsStopping: true } || FinalReason is not null)
            {
                break;
            }

            if (obstacle is not null)
            {
                Write(lines.Waits(obstacle.Reason, serves, Stopwatch.GetElapsedTime(began)));
                await Task.Delay(PollInterval).ConfigureAwait(false);
            }
        }

        gate.Start.End();

        void Write(ClusterChanges.Line? line)
        {
            if (line is not null)
            {
                log.Log(line.IsWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, null, "{0}", line.Text);
            }
        }
    }

    /// <returns>Null if the node is serving.</returns>
    private async Task<NodeHealth.NotServing?> ObstacleAsync(
        HealthQuery query, TimeSpan wait, CancellationToken cancellation)
    {
        try
        {
            var health = await HealthAsync(query).WaitAsync(wait, cancellation).ConfigureAwait(false);
            return health as NodeHealth.NotServing;
        }
        catch (Exception silence) when (silence is TimeoutException or AskTimeoutException)
        {
            return new NodeHealth.NotServing(gate.Start.Reason ?? "the node's actor does not answer");
        }
    }
}
