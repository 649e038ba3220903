using System.Diagnostics;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Limits how many actors of each partition are in one step of their recovery at once.</summary>
/// <remarks>This replaces Akka's recovery permits, which all actors share. A few actors that wait for a lost group
/// would hold them all.</remarks>
internal sealed class PartitionTurns(JournalSettings settings)
{
    /// <summary>With fewer turns, one long recovery would hold up too many others.</summary>
    private const int TurnsMin = 4;

    /// <summary>The least time for the question whether a partition is back.</summary>
    private static readonly TimeSpan ProbeMin = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim[] _turns =
        [.. Enumerable.Range(0, settings.Partitions).Select(_ => new SemaphoreSlim(TurnsOf(settings)))];

    /// <summary>For each partition, whether a step has run out of time since the store last answered one.</summary>
    private readonly bool[] _isOut = new bool[settings.Partitions];

    /// <summary>Runs a step in its turn. The wait for the turn counts against the timeout only if the partition is
    /// unavailable, so that a crowd of actors fails nobody, and an outage fails each in about its own time.</summary>
    public async Task RunAsync(StoreCalls store, PartitionKeys partition, Func<Task> step)
    {
        var (number, began) = (partition.Number, Stopwatch.GetTimestamp());
        await _turns[number].WaitAsync().ConfigureAwait(false);
        try
        {
            if (_isOut[number])
            {
                var left = store.Timeout - Stopwatch.GetElapsedTime(began);
                await (store with { Timeout = left > ProbeMin ? left : ProbeMin }).GetAsync(partition.Tip)
                    .ConfigureAwait(false);
                _isOut[number] = false;
            }

            await step().ConfigureAwait(false);
        }
        catch (KvPersistenceException failure) when (failure.IsTemporary)
        {
            _isOut[number] = true;
            throw;
        }
        finally
        {
            _turns[number].Release();
        }
    }

    private static int TurnsOf(JournalSettings settings) => Math.Max(
        Math.Min(settings.RecoveriesMax, TurnsMin), ((settings.RecoveriesMax - 1) / settings.Partitions) + 1);
}
