using System.Diagnostics;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Administration;

/// <summary>Has the meta group raise the feature level without its wait.</summary>
internal static class LevelRaise
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A proposal may get lost, so it is repeated after so many looks.</summary>
    private const int LooksPerProposal = 10;

    /// <summary>The meta group's leader drops the proposal unless every node has told it that it supports the level.
    /// </summary>
    /// <exception cref="TimeoutException">The level has not risen in time, but may still do so.</exception>
    public static async Task RunAsync(
        ShardedKvExtension node, int level, TimeSpan wait, CancellationToken cancellation = default)
    {
        var waited = Stopwatch.StartNew();
        for (var looks = 0; node.Access.Known.State is var state && !(state?.FeatureLevel >= level); looks++)
        {
            if (state is not null && looks % LooksPerProposal == 0)
            {
                node.Propose(new RaiseLevel(new RequestId(Guid.NewGuid()), state.Epoch, level));
            }

            if (waited.Elapsed > wait || node.Ended.IsCompleted)
            {
                throw new TimeoutException(
                    $"the meta group has not confirmed feature level {level} in time. It needs a leader that reaches "
                    + "all nodes, and the level may still rise");
            }

            await Task.Delay(LookInterval, cancellation).ConfigureAwait(false);
        }
    }
}
