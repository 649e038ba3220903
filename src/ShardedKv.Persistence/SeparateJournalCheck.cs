using Akka.Actor;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence;

/// <summary>Keeps actors from recovering without their events because those are under a separate journal's name.
/// </summary>
/// <remarks>Stored data can have the first journal's events under the name of the last call of
/// <c>WithShardedKvPersistence</c>. Whether the first name has events too proves nothing, because the later call may
/// have been added at any time. So a journal that is created as a separate one gets <see cref="IndexKeys.Separate"/>,
/// and one without that key is refused.</remarks>
internal static class SeparateJournalCheck
{
    /// <returns>The problem and its remedy, or null if the journals can be used.</returns>
    /// <exception cref="KvPersistenceException">A store did not answer.</exception>
    public static async Task<string?> ProblemAsync(ActorSystem system, TimeSpan timeout, CancellationToken cancellation)
    {
        var (first, separate) = (ShardedKvPersistence.Get(system).Default.Settings, HostedJournals.SeparateIn(system));
        var names = separate.Where(journal => !journal.OpensExisting).Select(journal => journal.Name);

        // Such a journal is in the last store that any call has set.
        var stores = separate.Select(journal => journal.Store).Append(StoreSearch.Find(system, StoreStart.None));
        foreach (var store in stores.OfType<IKvStore>().Distinct())
        {
            var calls = new StoreCalls(store, timeout, cancellation);
            foreach (var name in names.Where(name => name != first.Name))
            {
                if (await WasFirstJournalAsync(calls, name).ConfigureAwait(false))
                {
                    return $"A later call of WithShardedKvPersistence adds '{name}' as a separate journal, but the "
                        + $"store already has a journal '{name}' that was not created in that way. The events of all "
                        + $"persistent actors may be there, and not in '{first.Name}'. To keep using them, set "
                        + $"Name = \"{name}\" in the first call too. If '{name}' has only the events that the later "
                        + "call is meant for, set OpensExistingJournal = true in that call.";
                }
            }
        }

        return null;
    }

    /// <summary>Both keys are written in one transaction, so the second read is right once the first finds its key.
    /// </summary>
    private static async Task<bool> WasFirstJournalAsync(StoreCalls store, string name)
    {
        var keys = new JournalKeys(name, partitions: 0).Index;
        return await store.GetAsync(keys.Layout).ConfigureAwait(false) is not null
            && await store.GetAsync(keys.Separate).ConfigureAwait(false) is null;
    }
}
