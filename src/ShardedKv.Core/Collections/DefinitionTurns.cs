using System.Collections.Concurrent;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Lets one caller of this process store a collection's new definition or raise its fences, while the
/// others wait.</summary>
/// <remarks>The copies of a definition are in many shards, so transactions that all write them hold each other up for
/// seconds. Taking turns only saves that time: the transactions keep the definition right without it.</remarks>
internal static class DefinitionTurns
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);
    private static readonly ConcurrentDictionary<(IKvStore Store, Key Definition), Task> Running = [];

    /// <summary>Another caller may fail, or store another definition. So read it again afterwards.</summary>
    public static async Task ChangeOrWaitAsync(
        KvStore store, CollectionKeys keys, Func<Task> change, CancellationToken cancellation)
    {
        var name = (store.Whole, keys.Definition(0));
        var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Running.GetOrAdd(name, own.Task) is var running && running != own.Task)
        {
            await running.WaitAsync(store.Timeout < WaitMax ? store.Timeout : WaitMax, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            return;
        }

        try
        {
            await change().ConfigureAwait(false);
        }
        finally
        {
            Running.TryRemove(name, out _);
            own.SetResult();
        }
    }
}
