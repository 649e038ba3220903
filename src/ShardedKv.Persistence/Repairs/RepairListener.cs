using Akka.Event;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Recoveries;

namespace ShardedKv.Persistence.Repairs;

/// <summary>Restarts this process's actors when a repair or a restore replaces their entities, and confirms that to the
/// repair.</summary>
/// <remarks>It watches its own row too, and writes it again when it is gone. So it needs no timer.</remarks>
internal sealed class RepairListener(IndexKeys keys, ActorRecoveries recoveries, ILoggingAdapter log)
{
    /// <summary>The row of a process that has crashed goes by itself after this.</summary>
    private static readonly TimeSpan RowLifetime = TimeSpan.FromDays(1);

    private static readonly TimeSpan LeavingMax = TimeSpan.FromSeconds(1);

    private readonly Key _own = keys.Listener(Guid.NewGuid());
    private readonly OutdatedActors _actors = new(recoveries, log);

    /// <summary>The revision of the last news that it has obeyed.</summary>
    private long _obeyed;

    /// <summary>A revision that the index's shard has had since its last restore.</summary>
    private long _shardRevision;

    /// <summary>Call it before the first recovery. Either a repair then waits for this process, or that recovery finds
    /// its hold. A member that cannot write must still recover its actors, so nobody waits for it.</summary>
    public async Task JoinAsync(StoreCalls store)
    {
        var row = new Put(_own, JournalKeys.BytesOf(_obeyed)) { ExpiresAfter = RowLifetime };
        var reply = await (store with { WaitsForSpace = false }).AskAsync(new Transaction([], [row], []))
            .ConfigureAwait(false);
        _ = reply is TransactionDone or ReadOnly or Rejected
            ? 0
            : throw KvPersistenceException.Of("Cannot read from the store", reply);
    }

    /// <summary>Completes when it has been cancelled.</summary>
    public async Task RunAsync(StoreCalls store)
    {
        await new JobLoop("The watch for repairs", log)
            .RepeatAsync(_ => ListenAsync(store.WithoutTimeout), store.Cancellation).ConfigureAwait(false);
        Task leaving = store.Store.AskAsync(new Transaction([], [new Delete(_own)], []), LeavingMax, CancellationToken.None);
        await leaving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ListenAsync(StoreCalls store)
    {
        // A restore ends the watch when it begins to write. The actors then wait for it in their recoveries.
        var changed = new ChangeSignal(store, keys.RepairNews, () => _ = KvReadiness.IsRestoring(store.Store)
            ? _actors.RestartAllAsync()
            : null);
        while (true)
        {
            var changes = await changed.WaitAsync().ConfigureAwait(false);
            await (changes.IsEmpty ? CatchUpAsync(store) : Task.CompletedTask).ConfigureAwait(false);
            var mustWrite = changes.IsEmpty;
            foreach (var change in changes)
            {
                if (change.Key == keys.Repaired && change.Revision.Value > _obeyed)
                {
                    await _actors.RestartAsync(store, RepairNews.HashesIn(change.Value ?? default), isRestored: false)
                        .ConfigureAwait(false);
                    (_obeyed, mustWrite) = (change.Revision.Value, true);
                }

                mustWrite |= change.Key == _own && change.Value is null;
            }

            await (mustWrite ? JoinAsync(store) : Task.CompletedTask).ConfigureAwait(false);
        }
    }

    /// <summary>Looks at all actors if it may have missed news.</summary>
    private async Task CatchUpAsync(StoreCalls store)
    {
        var news = (await store.GetAsync(keys.Repaired).ConfigureAwait(false))?.Revision.Value ?? 0;
        var now = await store.ShardRevisionAsync(keys.Repaired).ConfigureAwait(false);
        var isRestored = _shardRevision > 0 && now - _shardRevision >= IndexProgress.RevisionJumpMin;
        if (isRestored || news != _obeyed)
        {
            await _actors.RestartAsync(store, hashes: null, isRestored).ConfigureAwait(false);
        }

        (_obeyed, _shardRevision) = (news, now);
    }
}
