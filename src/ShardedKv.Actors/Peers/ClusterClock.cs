using System.Text.Json;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Estimates the time of day from the median of the voting nodes' clocks. It is thread-safe, and queries the nodes only
/// while it is in use.
/// </summary>
internal sealed class ClusterClock(NodeCalls calls, Func<MetaState?> cluster)
{
    private static readonly TimeSpan AnswerWaitMax = TimeSpan.FromSeconds(2);

    /// <summary>A result older than this is refreshed in the background.</summary>
    private static readonly TimeSpan RenewAfter = TimeSpan.FromSeconds(5);

    /// <summary>If the result is older than this, callers wait for the refresh.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly long _began = WakingTime.Best.GetTimestamp();
    private volatile Result _last = new(null, TimeSpan.Zero);
    private Task _renewal = Task.CompletedTask;

    private TimeSpan Steady => WakingTime.Best.GetElapsedTime(_began);

    /// <returns>Null if the node does not answer, or is too old to know the call.</returns>
    public static async Task<DateTimeOffset?> ReadAsync(NodeCalls calls, NodeName node)
    {
        try
        {
            var answer = await calls.CallAsync(node, NodeCallKind.TimeOfDay, [], AnswerWaitMax, CancellationToken.None)
                .ConfigureAwait(false);
            return JsonSerializer.Deserialize<DateTimeOffset>(answer.Span);
        }
        catch (NodeCallException)
        {
            return null;
        }
    }

    public async Task<TimeBounds?> GetTimeAsync()
    {
        var age = _last is { Offset: not null } last ? Steady - last.At : TimeSpan.MaxValue;
        if (age > RenewAfter)
        {
            lock (_lock)
            {
                _renewal = _renewal.IsCompleted ? Task.Run(RenewAsync) : _renewal;
            }

            await (age > AgeMax ? _renewal : Task.CompletedTask).ConfigureAwait(false);
        }

        var now = Steady.Ticks;
        return _last.Offset is var (least, most)
            ? new TimeBounds(new(now + least, TimeSpan.Zero), new(now + most, TimeSpan.Zero))
            : null;
    }

    private async Task RenewAsync()
    {
        var meta = cluster();
        var nodes = meta is { Configurations.IsEmpty: false } ? meta.VotingNodes.Keys : [];
        var answers = await Task.WhenAll(nodes.Select(OffsetOfAsync)).ConfigureAwait(false);
        var age = Steady - _last.At;

        // A single voter does not depend on its standby.
        var needed = answers.Length == 2 && meta!.Placements[MetaState.MetaGroup].Standbys.Any() ? 1 : answers.Length;
        _last = new(ClockOffset.Agree([.. answers.OfType<ClockOffset>()], needed, _last.Offset, age), Steady);
    }

    private async Task<ClockOffset?> OffsetOfAsync(NodeName node)
    {
        var asked = Steady;
        return await ReadAsync(calls, node).ConfigureAwait(false) is { UtcTicks: var ticks }
            ? new ClockOffset(ticks - Steady.Ticks, ticks - asked.Ticks)
            : null;
    }

    private sealed record Result(ClockOffset? Offset, TimeSpan At);
}
