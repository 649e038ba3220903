using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Tests;

/// <summary>One member's way to a store. The test can let the member crash.</summary>
internal sealed class ReminderMemberStore(IKvStore store) : IKvStore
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
}
