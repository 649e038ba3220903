using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Access;

/// <summary>Wakes a reader when keys may have changed.</summary>
/// <param name="onPoll">Is called before each request, which is at least every ten seconds of a wait.</param>
internal sealed class ChangeSignal(StoreCalls store, KeyRange range, Action? onPoll = null)
{
    private SessionToken? _position;

    /// <summary>Call it after each read. It completes when the keys should be read again. The first call only starts
    /// the watch, so a reader that never has to wait costs no watch.</summary>
    /// <returns>The changes that follow those of the last call. It is empty if they are not known.</returns>
    public async Task<ImmutableArray<KeyChange>> WaitAsync()
    {
        while (_position is not null)
        {
            onPoll?.Invoke();
            var reply = await store.AskAsync(new Watch(range) { From = _position }).ConfigureAwait(false);
            _position = (reply as Watched)?.Next;
            if (reply is Watched { Changes: { IsEmpty: false } changes })
            {
                return changes;
            }
        }

        onPoll?.Invoke();
        _position = (await store.ExpectAsync<Watched>(new Watch(range)).ConfigureAwait(false)).Next;
        return [];
    }
}
