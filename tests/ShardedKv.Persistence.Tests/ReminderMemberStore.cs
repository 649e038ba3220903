using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Tests;

/// <summary>One member's way to a store. The test chooses its feature level, and can let the member crash.</summary>
internal sealed class ReminderMemberStore(IKvStore store, int level = FeatureLevels.Jobs) : IKvStore, IStoreInternals
{
    private readonly Lock _lock = new();
    private bool _hasCrashed;

    /// <summary>No later request reaches the store, not even the release of a lock.</summary>
    public void Crash()
    {
        lock (_lock)
        {
            _hasCrashed = true;
        }
    }

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        lock (_lock)
        {
            return _hasCrashed
                ? new TaskCompletionSource<KvReply>().Task
                : store.AskAsync(request, deadline, cancellation);
        }
    }

    public Task<int?> GetLevelAsync(CancellationToken cancellation) => Task.FromResult<int?>(level);
}
